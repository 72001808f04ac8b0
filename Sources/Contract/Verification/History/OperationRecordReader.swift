/// Reads a complete operation from a JSON object on a single line:
///
///     {"client":3,"op":"put","key":"k7","value":12,"outcome":"ok","invoked":1000,"returned":2400}
///
/// | name | meaning |
/// |---|---|
/// | op | `get`, `put`, `delete`, `cas`, `increment`, `append`, `acquire` or `release` |
/// | client | a number or a string; one client may have several operations in flight |
/// | key | a number or a string; omitted if there is only one key |
/// | value | what was read, written or appended, or what an increment answered; null: nothing |
/// | expected | what a `cas` expected |
/// | delta | what an `increment` added, 1 unless given |
/// | count | how many pieces there were after an `append`, if it was answered |
/// | removed | whether a `delete` removed something, if it was answered |
/// | outcome | `ok`, `mismatch` (a `cas` found another value), `failed` (no effect) or `indeterminate` (unknown) |
/// | invoked | when it was sent, in nanoseconds |
/// | returned | when it was answered, in nanoseconds; omitted if it never was |
///
/// A value is a number, a text, a list, or an object: `{"integer":5}` is what a counter holds and
/// `{"identity":"c0…"}` the hexadecimal identity of a value of which no more is known (``ValueIdentity``).
struct OperationRecordReader {
    private static let fieldNames = [
        "op", "client", "key", "value", "outcome", "invoked", "returned", "expected", "delta", "count", "removed",
    ]

    private let fields: HistoryFields
    private let model: HistoryModel
    private var line: Int { fields.line }

    init(_ pairs: [DataValue.Field], line: Int, model: HistoryModel) throws(HistoryError) {
        fields = try HistoryFields(pairs, known: Self.fieldNames, line: line)
        self.model = model
    }

    /// Whether the operation names a key.
    var isKeyed: Bool { fields["key"].map { $0 != .null } ?? false }

    func operation(_ vocabulary: HistoryVocabulary, _ notes: inout HistoryNotes) throws(HistoryError)
        -> KeyValueOperation
    {
        vocabulary.readsIdentities = true
        guard let word = fields["op"]?.term else { throw error("an operation's 'op' isn't a name", "such as \"get\"") }
        let outcome = try outcome()
        try checkTypes(isIncrement: word == "increment" && outcome == .ok)
        let parts = try identities(word, outcome, vocabulary)
        try checkValues(of: parts.kind, outcome, &notes)
        notes.skip(unknownOf: fields)
        let client: DataValue
        switch fields["client"] {
        case .integer?, .text?: client = fields["client"] ?? .null
        default: throw error("an operation without 'client'", "it says who did it, by number or name")
        }
        let invoked = try time("invoked")
        let returned = outcome == .indeterminate ? KeyValueOperation.never : try time("returned")
        guard returned >= invoked else {
            throw error("an operation that returned before it was invoked", "compare 'returned' with 'invoked'")
        }
        let key = isKeyed ? fields["key"] : nil
        return KeyValueOperation(
            parts.kind, key: vocabulary.number(ofKey: key), client: vocabulary.session(of: client),
            argument: parts.argument, result: parts.result, outcome: outcome, invokedNanoseconds: invoked,
            returnedNanoseconds: returned)
    }

    /// Checks the fields that have a single type, so that none is lost for having another.
    private func checkTypes(isIncrement: Bool) throws(HistoryError) {
        for name in ["delta", "count", "removed"] + (isIncrement ? ["value"] : []) {
            switch fields[name] ?? .null {
            case .null, .integer: continue
            case .boolean where name == "removed": continue
            case .map where name == "value": continue
            case let other:
                let type = name == "removed" ? "true or false" : "a whole number"
                throw error("'\(name)' is \(other.description.prefix(40))", "it must be \(type), without quotes")
            }
        }
    }

    /// Checks that the values which the operation needs are there.
    private func checkValues(
        of kind: KeyValueOperation.Kind, _ outcome: KeyValueOperation.Outcome, _ notes: inout HistoryNotes
    ) throws(HistoryError) {
        guard outcome != .failed, model != .mutex else { return }
        if kind == .compareAndSet, fields["expected"] == nil {
            try fields.checkNotMisnamed("expected")
            notes.count(.missingExpectation, line: line)
        }
        if kind == .increment { notes.count(.increment, line: line) }
        let isAnswerless = (kind == .get || kind == .increment) && outcome != .ok
        guard fields["value"] == nil, kind != .delete, !isAnswerless else { return }
        try fields.checkNotMisnamed("value")
        if kind == .get {
            notes.count(.missingValue, line: line)
        } else if kind != .increment {
            throw error("a write without 'value'", "it says what was written")
        }
    }

    private func outcome() throws(HistoryError) -> KeyValueOperation.Outcome {
        let outcomes: [String: KeyValueOperation.Outcome] = [
            "ok": .ok, "mismatch": .mismatch, "failed": .failed, "indeterminate": .indeterminate,
        ]
        guard let given = fields["outcome"], given != .null else {
            try fields.checkNotMisnamed("returned")
            return (fields["returned"] ?? .null) == .null ? .indeterminate : .ok
        }
        guard let outcome = given.term.flatMap({ outcomes[$0] }) else {
            throw error("no outcome \(given)", "there are ok, mismatch, failed, indeterminate")
        }
        return outcome
    }

    private func time(_ name: String) throws(HistoryError) -> UInt64 {
        guard case .integer(let nanoseconds)? = fields[name], nanoseconds >= 0 else {
            throw error("an operation without '\(name)'", "it is a time in nanoseconds, from 0")
        }
        return UInt64(nanoseconds)
    }

    private func identities(
        _ word: String, _ outcome: KeyValueOperation.Outcome, _ vocabulary: HistoryVocabulary
    ) throws(HistoryError) -> OperationValues.Identities {
        let value = fields["value"] ?? .null
        let isAnswered = outcome == .ok
        if word == "increment" {
            guard model == .kv else { throw error("model \(model.rawValue) has no increment", "--model kv has") }
            return try increment(value, isAnswered)
        }
        let verb = try model.verb(word, line: line)
        if verb == .cas {
            return (
                .compareAndSet, vocabulary.identity(of: value), vocabulary.identity(of: fields["expected"] ?? .null)
            )
        }
        var parts = try OperationValues(model: model, verb: verb, isAnswered: isAnswered).identities(
            sent: value, answer: verb == .delete ? fields["removed"] ?? .null : value, line: line, begunOn: line,
            vocabulary)
        if parts.kind == .append, isAnswered, case .integer(let count)? = fields["count"], count > 0 {
            parts.result = UInt64(count)
        }
        return parts
    }

    private func increment(_ value: DataValue, _ isAnswered: Bool) throws(HistoryError) -> OperationValues.Identities {
        var delta: Int64 = 1
        if case .integer(let given)? = fields["delta"] { delta = given }
        var value = value
        if case .map(let pairs) = value, pairs.count == 1, pairs[0].key.word == "integer" { value = pairs[0].value }
        guard isAnswered, case .integer(let result) = value else {
            return (.increment, UInt64(bitPattern: delta), KeyValueOperation.unreported)
        }
        guard (-(1 << 61)..<1 << 61).contains(result) else {
            throw error("an increment to \(result)", "counters lie within 2^61")
        }
        return (.increment, UInt64(bitPattern: delta), ValueIdentity.integer(result))
    }

    private func error(_ what: String, _ remedy: String) -> HistoryError {
        HistoryError(line: line, what, remedy: remedy)
    }
}
