import ByteCoding
import RESP

extension Lie {
    /// The lies of a transactional store.
    static let transactions = [lostAppend, abortedCommit, staleList]

    private static let levels: Set = ["read-committed", "snapshot-isolation", "serializable", "strict-serializable"]

    /// The other list is in the same partition, and no transaction reads it.
    private static let lostAppend = Lie(
        name: "appends to another list", breaks: levels, kind: "list-append", commands: ["BEGIN", "APPEND"],
        request: { words, liar in
            guard liar.lies(if: words.first == "APPEND"), let key = Int64(words[2].text) else { return }
            words[2] = Bytes("\(key + 1 << 20)")
        })

    /// Readers still commit, or the history would have no evidence.
    private static let abortedCommit = Lie(
        name: "aborts a transaction and applies it", breaks: levels, kind: "list-append", commands: ["BEGIN"],
        answer: { value, words, liar in
            guard liar.lies(if: value == .simple("COMMITTED") && !words.contains("READONLY")) else { return }
            value = .simple("ABORTED validation")
        })

    /// A serial order may put the reader into the past, so only real time is sure to refute it.
    private static let staleList = Lie(
        name: "reads a list without its last element", breaks: ["strict-serializable"], kind: "list-append",
        commands: ["BEGIN", "READ"],
        answer: { value, words, liar in
            let isRead = words.first == "READ"
            guard case .array(let parts) = value, case .integer(let length)? = parts.first else { return }
            // The element before those in the answer is known from the answer to an earlier append.
            if words.first == "APPEND", case .integer(let first) = parts[1] {
                liar.memory[[words[2], Bytes("\(length)")]] = Bytes("\(first)")
            }
            let first = liar.memory[[words[2], Bytes("\(length - 1)")]].flatMap { Int64($0.text) }
            guard liar.lies(if: isRead && length > 8 && first != nil), let first else { return }
            value = .array([.integer(length - 1), .integer(first)] + parts.dropFirst().dropLast())
        })
}
