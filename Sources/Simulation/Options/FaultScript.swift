import ProtocolKit

/// A script of faults as text: `@1s kill 0; @1500ms restart 0`. Times count from the end of the prologue.
public enum FaultScript {
    /// The maximum number of faults in a script.
    public static let bound = 100_000

    /// A script without faults.
    public static let empty = "@"

    /// Formats faults as a script that ``read(_:)`` can parse.
    public static func write(_ faults: [ScheduledFault]) -> String {
        guard !faults.isEmpty else { return empty }
        return faults.map { "@\(DurationText.write($0.nanoseconds)) \($0.fault)" }.joined(separator: "; ")
    }

    /// The faults of a text, in the order written. `restart` without a node starts the one that was killed last before it.
    ///
    /// - Throws: `FaultTextError` listing the valid forms.
    public static func read(_ text: String) throws(FaultTextError) -> [ScheduledFault] {
        var parts: [(time: UInt64, text: String)] = []
        if text == empty { return [] }
        for part in text.split(whereSeparator: { $0 == ";" || $0 == "\n" }) {
            let words = part.split(separator: " ", maxSplits: 1)
            guard let first = words.first else { continue }
            guard words.count == 2, first.first == "@", let time = DurationText.read(first.dropFirst()) else {
                throw FaultTextError(scriptPart: String(part))
            }
            parts.append((time, String(words[1])))
            guard parts.count <= bound else { throw FaultTextError(scriptPart: "more than \(bound) faults") }
        }
        var sequence = FaultSequence()
        var faults = parts.map { ScheduledFault(at: $0.time, .heal) }
        // "Killed last" refers to the faults' times, not their order in the text.
        for place in parts.indices.sorted(by: { (parts[$0].time, $0) < (parts[$1].time, $1) }) {
            faults[place] = ScheduledFault(at: parts[place].time, try sequence.read(parts[place].text))
        }
        return faults
    }
}
