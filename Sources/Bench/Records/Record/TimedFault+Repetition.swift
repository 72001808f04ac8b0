import ProtocolKit
import UserText

extension TimedFault {
    /// A fault that is injected again and again: `every 5s kill leader for 1s`.
    struct Repetition {
        let period: UInt64
        let text: String
        /// The fault that ends each occurrence, and how long after it; nil if nothing needs ending.
        private(set) var ending: (text: String, after: UInt64)?

        init(parsing whole: String) throws(FaultTextError) {
            var words = whole.split(separator: " ").dropFirst().map(String.init)
            guard words.count > 1, let period = Quantity.duration(words.removeFirst()),
                (1_000_000...DurationText.bound).contains(period)
            else { throw FaultTextError(repeated: whole, "write it as 'every 5s kill leader', from 1ms to a day") }
            if case let rest = whole.split(separator: " ", maxSplits: 2)[2], TimedFault.command(in: rest) != nil {
                (self.period, text) = (period, rest.trimmed)
                return
            }
            let phrase = try FaultPhrase(words.joined(separator: " "))
            guard phrase.length ?? 0 < period else {
                throw FaultTextError(repeated: whole, "'for' takes a time that is shorter than the period")
            }
            self.period = period
            text = phrase.text
            ending = try Self.ending(of: phrase, in: whole).map { ($0, phrase.length ?? period / 2) }
            if ending == nil, phrase.length != nil {
                throw FaultTextError(repeated: whole, "it has no length; leave 'for' out")
            }
        }

        private static func ending(of phrase: FaultPhrase, in whole: String) throws(FaultTextError) -> String? {
            switch Fault(stored: phrase.firstText) {
            case .kill, .wipe: return "restart"
            case .clog, .clockJump, .disconnect: return nil
            default:
                if let ending = phrase.ending { return ending }
                throw FaultTextError(
                    repeated: whole,
                    "only kill, power-off, pause, wipe, partition, one-way, delay, loss, duplicate, reorder, clog, clock jump, disconnect, and slow disk, "
                        + "join and leave with a node's number can")
            }
        }

        var template: TimedFault {
            let length = ending.map { " for \(DurationText.write($0.after))" } ?? ""
            return TimedFault(after: period, text, origin: "every \(DurationText.write(period)) \(text)\(length)")
        }
    }

    /// The most times that one fault is repeated in a trial.
    package static let mostOccurrences: UInt64 = 1_000

    package init(after nanoseconds: UInt64, _ text: String, origin: String?) {
        afterNanoseconds = nanoseconds
        parsedText = Parsed(text)
        self.origin = origin
    }

    /// The faults that this one stands for in a window: itself, or each occurrence and its ending. Every occurrence is
    /// followed by a whole period.
    ///
    /// - Throws: `FaultTextError` if there are none, or too many.
    package func occurrences(within window: UInt64) throws(FaultTextError) -> [TimedFault] {
        guard let origin else { return try withEnding() }
        let repetition = try Repetition(parsing: origin)
        // A quick look shortens the period with the window.
        let (period, scale) = (max(1, afterNanoseconds), Double(afterNanoseconds) / Double(repetition.period))
        let periods = window / period
        guard (2...Self.mostOccurrences + 1).contains(periods) else {
            throw FaultTextError(
                repeated: origin, "--duration must be 2 to \(Self.mostOccurrences + 1) times as long as the period")
        }
        return (1..<periods).flatMap { number in
            [TimedFault(after: number * period, text, origin: origin)]
                + [repetition.ending].compactMap { ending in
                    ending.map {
                        TimedFault(after: number * period + UInt64(Double($0.after) * scale), $0.text, origin: origin)
                    }
                }
        }
    }

    /// A fault with a length, as the fault and its ending.
    private func withEnding() throws(FaultTextError) -> [TimedFault] {
        guard command == nil, case let phrase = try FaultPhrase(text), let length = phrase.length else { return [self] }
        guard let ending = phrase.ending else { throw FaultTextError(text, "no fault ends it; leave 'for' out") }
        let end = afterNanoseconds + min(length, .max - afterNanoseconds)
        var first = self
        first.text = phrase.text
        var second = TimedFault(after: end, ending, origin: nil)
        if cue != nil { second.cue = FaultCue(plus: length) }
        return [first, second]
    }

    /// Shrinks the fault's time and its length with the window.
    package mutating func scale(by factor: Double) {
        afterNanoseconds = UInt64(Double(afterNanoseconds) * factor)
        if let delay = cue?.delayNanoseconds { cue?.delayNanoseconds = UInt64(Double(delay) * factor) }
        guard let phrase = try? FaultPhrase(text), let length = phrase.length else { return }
        text = "\(phrase.text) for \(DurationText.write(max(1, UInt64(Double(length) * factor))))"
    }

    /// The repeated fault that this one stems from, without its times: `kill all`.
    package var repeatedText: String? { origin.flatMap { try? Repetition(parsing: $0) }?.text }

    /// The time of its ending, if it has one. For a repeated fault, the end of the period after its first time.
    package var end: UInt64 {
        let length = origin != nil ? afterNanoseconds : (try? FaultPhrase(text))?.length ?? 0
        return afterNanoseconds + min(length, .max - afterNanoseconds)
    }

    /// The length that `for` gives a pause or a cut; 0 for any other fault.
    package var silenceNanoseconds: UInt64 {
        guard let phrase = try? FaultPhrase(text), ["pause", "partition", "one-way"].contains(phrase.verb) else {
            return 0
        }
        return phrase.length ?? 0
    }

    /// Whether it is a `power-off`, also of several nodes or for some time.
    package var cutsPower: Bool { (try? FaultPhrase(text))?.verb == "power-off" }

    /// Whether the fault begins an occurrence of a repeated one.
    package var isOccurrence: Bool { repeatedText.map { (try? FaultPhrase($0))?.firstText ?? $0 } == text }
}

extension [TimedFault] {
    /// The faults as they were given: a repeated one stands for all that stem from it.
    package var asGiven: [TimedFault] {
        var seen: Set<String> = []
        return filter { fault in fault.origin.map { seen.insert($0).inserted } ?? true }
    }
}
