import ByteCoding
import RESP

extension Lie {
    /// The lies of a sharded database about scans and transactions.
    static let databases = [skippedKey, swappedKeys, appliedAbort, emptySnapshot]

    private static let skippedKey = page("skips the last key of a scan") { $0.removeLast(2) }

    private static let swappedKeys = page("scans out of order") {
        $0.swapAt(2, 4)
        $0.swapAt(3, 5)
    }

    /// A lie about a page with at least two keys.
    private static func page(_ name: String, _ change: @escaping @Sendable (inout [RESPValue]) -> Void) -> Lie {
        Lie(
            name: name, breaks: ["linearizable"], kind: "scan", commands: ["RANGE"],
            answer: { value, words, liar in
                guard words.first == "RANGE", case .array(var parts) = value, liar.lies(if: parts.count >= 6) else {
                    return
                }
                change(&parts)
                value = .array(parts)
            })
    }

    /// Only commits in two phases, or the history would have no evidence.
    private static let appliedAbort = Lie(
        name: "aborts a prewritten transaction and applies it", breaks: ["snapshot-isolation"], kind: "list-append",
        commands: ["TIMESTAMP", "COMMIT"],
        answer: { value, words, liar in
            if liar.lies(if: words.first == "COMMIT" && value == .simple("COMMITTED")) {
                value = .simple("ABORTED too-old")
            }
        })

    private static let emptySnapshot = Lie(
        name: "reads a list as empty", breaks: ["snapshot-isolation"], kind: "list-append",
        commands: ["TIMESTAMP", "READ"],
        answer: { value, words, liar in
            guard words.first == "READ", case .array(let parts) = value, liar.lies(if: parts.count > 1) else { return }
            value = .array([.integer(0)])
        })
}
