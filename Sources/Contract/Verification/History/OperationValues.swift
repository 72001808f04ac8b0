/// Converts an operation's argument and result to the identities that a ``KeyValueOperation`` holds.
struct OperationValues {
    let model: HistoryModel
    let verb: HistoryModel.Verb
    /// Whether the operation was answered, so that its result is meaningful.
    let isAnswered: Bool

    typealias Identities = (kind: KeyValueOperation.Kind, argument: UInt64, result: UInt64)

    private static let held: UInt64 = 1

    /// The kind, argument and result of an operation.
    func identities(
        sent: DataValue, answer: DataValue, line: Int, begunOn begun: Int, _ vocabulary: HistoryVocabulary
    ) throws(HistoryError) -> Identities {
        switch verb {
        case .read, .get: return (.get, 0, isAnswered ? try read(answer, line, vocabulary) : 0)
        case .write, .put: return (.put, stored(sent, vocabulary), 0)
        case .delete: return (.delete, 0, removed(answer))
        case .acquire: return (.compareAndSet, Self.held, ValueIdentity.absent)
        case .release: return (.compareAndSet, ValueIdentity.absent, Self.held)
        case .cas:
            guard let pair = sent.elements, pair.count == 2 else {
                throw HistoryError(
                    line: begun, "a cas of \(sent)",
                    remedy: "its value is [old new], or with keys [key [old new]] or [key old new]")
            }
            return (
                .compareAndSet, stored(pair[1], vocabulary), stored(pair[0], vocabulary)
            )
        case .append: return try append(sent, begun, vocabulary)
        }
    }

    private func read(
        _ value: DataValue, _ line: Int, _ vocabulary: HistoryVocabulary
    ) throws(HistoryError) -> UInt64 {
        if model == .append, value != .null, value.elements == nil {
            guard case .map = value else {
                throw HistoryError(
                    line: line, "a read of \(value)", remedy: "model append reads lists: [1 2 3], or nil")
            }
        }
        return stored(value, vocabulary)
    }

    /// The identity of a whole value. In models with append, a list's identity is derived from its pieces.
    private func stored(_ value: DataValue, _ vocabulary: HistoryVocabulary) -> UInt64 {
        if let pieces = value.elements, model == .append || model == .kv { return vocabulary.identity(ofList: pieces) }
        return vocabulary.identity(of: value)
    }

    /// The result of a delete: 1, 0 or unreported. It is 2 where a run has recorded a count that no delete can give.
    private func removed(_ answer: DataValue) -> UInt64 {
        switch answer {
        case .boolean(let removed) where isAnswered: removed ? 1 : 0
        case .integer(let count) where isAnswered && (count == 0 || count == 1): UInt64(count)
        case .symbol where isAnswered && answer.term == "impossible-count": 2
        default: KeyValueOperation.unreported
        }
    }

    private func append(
        _ sent: DataValue, _ line: Int, _ vocabulary: HistoryVocabulary
    ) throws(HistoryError) -> Identities {
        if case .text(let text) = sent, model == .kv {
            return (.concatenate, vocabulary.identity(of: sent), TextIdentity.factor(ofLength: text.count))
        }
        guard sent != .null else {
            throw HistoryError(line: line, "an append of nothing", remedy: "its value is what is appended")
        }
        return (.append, vocabulary.identity(of: sent), KeyValueOperation.unreported)
    }
}
