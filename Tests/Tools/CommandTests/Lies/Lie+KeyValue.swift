import ByteCoding
import RESP
import Verification

extension Lie {
    /// The lies of a key-value store.
    static let keyValue = [lostWrite, staleRead, forgottenWrite, inventedValue, lostUpdate]

    private static let lostWrite = Lie(
        name: "loses a write", breaks: ["linearizable", "regular"], kind: "put", commands: ["SET"],
        request: { words, liar in
            if let key = words.place(after: "SET"), liar.lies() { words[key] = "elsewhere" }
        })

    private static let staleRead = Lie(
        name: "reads an overwritten value", breaks: ["linearizable", "regular"], kind: "get", commands: ["GET"],
        answer: { value, words, liar in
            guard let key = words.place(after: "GET").map({ words[$0] }), let read = value.read else { return }
            let first = liar.memory[[key]] ?? read
            liar.memory[[key]] = first
            if liar.lies(if: first != read) { value.read = first }
        })

    private static let forgottenWrite = Lie(
        name: "hides a client's own write", breaks: ["linearizable", "sequential", "regular", "session"], kind: "get",
        commands: ["GET", "SET"],
        answer: { value, words, liar in
            if let key = words.place(after: "SET") { liar.memory[[liar.client, words[key]]] = "" }
            guard let key = words.place(after: "GET"), value.read != nil else { return }
            if liar.lies(if: liar.memory[[liar.client, words[key]]] != nil) { value.read = nil }
        })

    private static let inventedValue = Lie(
        name: "reads a value that was never written", breaks: Set(ConsistencyModel.allCases.map(\.rawValue)),
        kind: "get", commands: ["GET"],
        answer: { value, words, liar in
            if words.contains("GET"), liar.lies(if: value.read != nil) { value.read = "a value that no client wrote" }
        })

    private static let lostUpdate = Lie(
        name: "confirms a failed compare-and-set", breaks: ["linearizable"], kind: "increment", commands: ["CAS"],
        answer: { value, words, liar in
            if words.contains("CAS"), liar.lies(if: value == .integer(0)) { value = .integer(1) }
        })
}

extension RESPValue {
    /// The value in the answer to a read, which may come with its position in the log.
    fileprivate var read: Bytes? {
        get {
            switch self {
            case .bulk(let value): value
            case .array(let parts): parts.lazy.compactMap(\.read).first
            default: nil
            }
        }
        set {
            guard case .array(var parts) = self else { return self = newValue.map { .bulk($0) } ?? .null }
            if let place = parts.firstIndex(where: { $0.read != nil }) { parts[place].read = newValue }
            self = .array(parts)
        }
    }
}
