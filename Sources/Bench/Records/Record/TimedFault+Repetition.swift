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
            var lasting: UInt64?
            if words.count > 2, words[words.count - 2] == "for" {
                lasting = Quantity.duration(words.removeLast())
                words.removeLast()
                guard let lasting, lasting > 0, lasting < period else {
                    throw FaultTextError(repeated: whole, "'for' takes a time that is shorter than the period")
                }
            }
            (self.period, text) = (period, words.joined(separator: " "))
            ending = try Self.ending(of: words, in: whole).map { ($0, lasting ?? period / 2) }
            if ending == nil, lasting != nil {
                throw FaultTextError(repeated: whole, "it has no length; leave 'for' out")
            }
        }

        private static func ending(of words: [String], in whole: String) throws(FaultTextError) -> String? {
            let text = words.joined(separator: " ")
            switch try Fault(parsing: text, nodeOfRole: { _ in NodeID(0) }) {
            case .kill, .wipe: return "restart"
            case .client(_, .kill): return "restart \(words[1])"
            case .pause, .client(_, .pause): return "resume \(words[1])"
            case .partition, .oneWay, .delay: return "heal"
            case .slowDisk(let node, _) where FaultResolver.roles(in: text).isEmpty: return "slow disk \(node) x1"
            case .order(.join(let node)) where FaultResolver.roles(in: text).isEmpty: return "leave \(node)"
            case .order(.leave(let node)) where FaultResolver.roles(in: text).isEmpty: return "join \(node)"
            case .clog, .clockJump, .disconnect: return nil
            default:
                throw FaultTextError(
                    repeated: whole,
                    "only kill, pause, wipe, partition, one-way, delay, clog, clock jump, disconnect, and slow disk, "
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

    private init(after nanoseconds: UInt64, _ text: String, origin: String?) {
        afterNanoseconds = nanoseconds
        parsedText = Parsed(text)
        self.origin = origin
    }

    /// The faults that this one stands for in a window: itself, or each occurrence and its ending. Every occurrence is
    /// followed by a whole period.
    ///
    /// - Throws: `FaultTextError` if there are none, or too many.
    package func occurrences(within window: UInt64) throws(FaultTextError) -> [TimedFault] {
        guard let origin else { return [self] }
        let repetition = try Repetition(parsing: origin)
        // A quick look shortens the period with the window.
        let (period, scale) = (max(1, afterNanoseconds), Double(afterNanoseconds) / Double(repetition.period))
        let periods = window / period
        guard (2...Self.mostOccurrences + 1).contains(periods) else {
            throw FaultTextError(
                repeated: origin, "the window must be 2 to \(Self.mostOccurrences + 1) times as long as the period")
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

    /// Whether the fault is a repeated one's occurrence, and not the fault that ends it.
    package var isOccurrence: Bool { origin.flatMap { try? Repetition(parsing: $0) }?.text == text }
}

extension [TimedFault] {
    /// The faults as they were given: a repeated one stands for all that stem from it.
    package var asGiven: [TimedFault] {
        var seen: Set<String> = []
        return filter { fault in fault.origin.map { seen.insert($0).inserted } ?? true }
    }
}
