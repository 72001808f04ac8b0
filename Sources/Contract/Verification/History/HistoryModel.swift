/// The data type that a history's operations act on, named as in Jepsen and related tools.
public enum HistoryModel: String, Sendable, Hashable, CaseIterable {
    /// One value that is read and written.
    case register
    /// A register with compare-and-set: `:cas [old new]`.
    case casRegister = "cas-register"
    /// A map from keys to values: `:get`, `:put`, `:delete`, `:cas`, and `:append`, which concatenates a string to a
    /// string or adds any other value to a list.
    case kv
    /// Lists that only grow: `:append` adds a value, `:read` returns them all.
    case append
    /// A mutual exclusion lock: `:acquire` and `:release`. Any process may release it.
    case mutex

    /// An operation, as named in a history.
    enum Verb: String, CaseIterable {
        case read, get, write, put, cas, delete, append, acquire, release

        /// Whether the operation's value says what it writes.
        var sendsValue: Bool { self == .write || self == .put || self == .cas || self == .append }

        /// The corresponding kind of operation. Reads and writes each have two names.
        var kind: KeyValueOperation.Kind {
            switch self {
            case .read, .get: .get
            case .write, .put: .put
            case .cas, .acquire, .release: .compareAndSet
            case .delete: .delete
            case .append: .append
            }
        }
    }

    /// The words that the model knows.
    var verbs: [Verb] {
        switch self {
        case .register: [.read, .write]
        case .casRegister: [.read, .write, .cas]
        case .kv: [.get, .put, .read, .write, .delete, .cas, .append]
        case .append: [.append, .read, .get]
        case .mutex: [.acquire, .release]
        }
    }

    /// Parses an operation name, and throws if the model doesn't support it.
    func verb(_ word: String, line: Int) throws(HistoryError) -> Verb {
        if let verb = Verb(rawValue: word), verbs.contains(verb) { return verb }
        let known = verbs.map(\.rawValue).joined(separator: ", ")
        let others = HistoryModel.allCases.filter { model in model.verbs.contains { $0.rawValue == word } }
        let remedy =
            word == "txn"
            ? "--model list-append or rw-register knows transactions"
            : others.isEmpty
                ? "it knows \(known)\(word == "add" ? "; --model set knows 'add'" : "")"
                : "it knows \(known); --model \(others.map(\.rawValue).joined(separator: " or ")) knows '\(word)'"
        throw HistoryError(line: line, "model \(rawValue) has no operation '\(word)'", remedy: remedy)
    }

    /// How operations are worded for people.
    func wording(isKeyed: Bool) -> HistoryNames.Wording {
        switch self {
        case .mutex: isKeyed ? .store : .mutex
        case .register, .casRegister, .append: isKeyed ? .store : .register
        case .kv: .store
        }
    }
}
