/// Pairs invocation and completion events into operations. Each process has at most one operation in flight.
struct HistoryBuilder {
    /// An operation in flight.
    private struct Open {
        var verb: HistoryModel.Verb
        var key: DataValue?
        /// Whether the value came as `[key value]`.
        var isTuple: Bool
        var value: DataValue
        var hasValue: Bool
        var time: UInt64
        var moment: HistoryClock.Moment
        var line: Int
    }

    private let reader: HistoryReader
    private let model: HistoryModel
    private let verbs: [HistoryModel.Verb]
    private let vocabulary: HistoryVocabulary
    private var tuples: TupleReading
    private var clock = HistoryClock()
    private var operations: [KeyValueOperation] = []
    private var open = ValueMap<Open>()
    private var isKeyed = false
    private var events = 0
    private var hasRecords = false
    var notes = HistoryNotes()

    /// - Parameter initial: the value that every key begins with; nil for none.
    init(_ reader: HistoryReader, initial: DataValue?) {
        (self.reader, model, verbs) = (reader, reader.model, reader.model.verbs)
        vocabulary = HistoryVocabulary(reader.model, initial: initial)
        tuples = TupleReading(reader.model)
    }

    /// Whether the limit on operations is exceeded.
    var isFull: Bool { operations.count + open.count + tuples.waiting.count / 2 > reader.limit }

    // MARK: Adding

    /// Adds the event or the operation that a map describes.
    mutating func add(_ value: DataValue, line: Int) throws(HistoryError) {
        guard case .map(let pairs) = value else {
            throw HistoryError(
                line: line, "\(value.description.prefix(40)) where an event or operation should be",
                remedy: "each is a map in braces, such as {:process 0, :type :invoke, :f :read, :value nil}")
        }
        let fields = try HistoryFields(pairs, known: HistoryEvent.fieldNames, line: line)
        guard fields["f"] == nil, fields.unknown.contains(where: { $0.lowercased() == "op" }) else {
            return try add(try HistoryEvent(fields, &notes))
        }
        let record = try OperationRecordReader(pairs, line: line, model: model)
        try append(try record.operation(vocabulary, &notes), line: line)
        events += 1
        hasRecords = true
        isKeyed = isKeyed || record.isKeyed
    }

    mutating func add(_ event: HistoryEvent) throws(HistoryError) {
        if event.skippedFields > 0 { notes.count(.unknownField, line: event.line, times: Int(event.skippedFields)) }
        if tuples.isKeyed == nil {
            tuples.wait(event)
            if tuples.isKeyed != nil { try addWaiting() }
        } else {
            if tuples.isKeyed == false, event.client != nil { tuples.see(event) }
            try take(event)
        }
    }

    private mutating func addWaiting() throws(HistoryError) {
        for event in tuples.removeWaiting() { try take(event) }
    }

    private mutating func take(_ event: HistoryEvent) throws(HistoryError) {
        if reader.ignoresTimes { clock.tick() } else { try clock.advance(to: event, &notes) }
        guard let process = event.client else { return notes.count(.nemesis, line: event.line) }
        events += 1
        if event.type == .invoke {
            if open.contains(process), let before = open[process] {
                throw HistoryError(
                    line: event.line,
                    "process \(process) begins an operation while the one of line \(before.line) is under way",
                    remedy: "give every concurrent process a number of its own, or end the first with :info")
            }
            if case .integer = process {} else { notes.count(.namedProcess, line: event.line) }
            open.insert(try begun(event), at: process)
            return
        }
        guard let begun = open.remove(process) else {
            throw HistoryError(
                line: event.line, "an :\(event.type.rawValue) of process \(process), which has nothing under way",
                remedy: "every :ok, :fail and :info needs an :invoke of the same process before it")
        }
        guard event.verb == begun.verb else {
            throw HistoryError(
                line: event.line, "process \(process) ends '\(event.function)' but began '\(begun.verb.rawValue)'",
                remedy: "the events of line \(begun.line) and of this one don't belong together")
        }
        try clock.moment.checkCompletion(of: begun.moment)
        try end(begun, by: event, process)
    }

    private mutating func begun(_ event: HistoryEvent) throws(HistoryError) -> Open {
        let verb =
            if let verb = event.verb, verbs.contains(verb) { verb } else {
                try model.verb(event.function, line: event.line)
            }
        if verb.sendsValue, let suspect = event.suspect {
            throw HistoryFields.misnamed("value", as: suspect, line: event.line)
        }
        let key: DataValue?
        let value: DataValue
        let isTuple: Bool
        if event.key == nil, tuples.isKeyed == true, let tuple = event.tuple {
            (key, value, isTuple) = (tuple.key, tuple.value, true)
        } else {
            (key, value, isTuple) = (event.key, event.value, false)
        }
        if model == .mutex, value != .null || isTuple {
            notes.count(isTuple ? .lockPair : .lockValue, line: event.line)
        }
        if model == .kv, isKeyed, key == nil, !verb.sendsValue, value != .null {
            throw HistoryError(
                line: event.line, "a \(verb.rawValue) of \(value.description.prefix(40)) among operations with keys",
                remedy: "write its value as [key nil], or give it a :key")
        }
        // Keys are numbered in the order in which they are first used.
        if key != nil { _ = vocabulary.number(ofKey: key) }
        return Open(
            verb: verb, key: key, isTuple: isTuple, value: value, hasValue: event.hasValue,
            time: clock.now, moment: clock.moment, line: event.line)
    }

    // MARK: Completing

    private mutating func end(_ begun: Open, by event: HistoryEvent, _ process: DataValue) throws(HistoryError) {
        var begun = begun
        guard event.type == .ok else {
            begun.key = begun.key ?? event.key
            let isFailedCompareAndSet = event.type == .fail && begun.verb == .cas
            let isMismatch = isFailedCompareAndSet && reader.failedCompareAndSet == .mismatch
            if isFailedCompareAndSet, !isMismatch { notes.count(.failedCompareAndSet, line: event.line) }
            if event.type == .info, begun.verb.sendsValue { takeUncertain(event, into: &begun) }
            let outcome: KeyValueOperation.Outcome =
                isMismatch ? .mismatch : event.type == .fail ? .failed : .indeterminate
            return try append(begun, answering: .null, outcome, process, line: event.line)
        }
        let key: DataValue?
        let answer: DataValue
        if begun.isTuple, let tuple = event.tuple {
            (key, answer) = (tuple.key, tuple.value)
        } else {
            (key, answer) = (event.key, event.value)
        }
        if let key, let asked = begun.key, !key.isSame(as: asked) {
            throw HistoryError(
                line: event.line, "process \(process) ends on key \(key) but began on key \(asked)",
                remedy: "the events of line \(begun.line) and of this one don't belong together")
        }
        begun.key = begun.key ?? key
        if begun.verb.kind == .get, !event.hasValue {
            if let suspect = event.suspect { throw HistoryFields.misnamed("value", as: suspect, line: event.line) }
            notes.count(.missingValue, line: event.line)
        }
        if case .boolean(false) = answer, begun.verb == .acquire || (begun.verb == .cas && begun.value != answer) {
            throw HistoryError(
                line: event.line, "\(begun.verb == .cas ? "a cas" : "an acquire") that is :ok with the value false",
                remedy: "an operation that changed nothing ends with :fail")
        }
        if begun.verb.sendsValue, !answer.isSame(as: begun.value) {
            takeWritten(answer, into: &begun, line: event.line)
        }
        try append(begun, answering: answer, .ok, process, line: event.line)
    }

    /// Takes what a write has written from its completion, as Jepsen's checkers do, if the completion says it.
    private mutating func takeWritten(_ answer: DataValue, into begun: inout Open, line: Int) {
        // The answer to an append may be the list or its length.
        let saysIt = begun.verb == .cas ? answer.elements?.count == 2 : begun.verb != .append || begun.value == .null
        let isStatus = answer.isStatus && !begun.value.isStatus && begun.value != .null
        guard answer != .null, saysIt, !isStatus else { return notes.count(.keptValue, line: line) }
        (begun.value, begun.hasValue) = (answer, true)
        notes.count(.changedValue, line: line)
    }

    /// An `:info` often has a reason for its value, so that counts only if the invocation had none.
    private mutating func takeUncertain(_ event: HistoryEvent, into begun: inout Open) {
        let value = begun.isTuple ? event.tuple?.value ?? event.value : event.value
        guard value != begun.value, value != .null, !value.isStatus else { return }
        guard begun.value == .null else { return notes.count(.keptValue, line: event.line) }
        takeWritten(value, into: &begun, line: event.line)
    }

    private mutating func append(
        _ begun: Open, answering answer: DataValue, _ outcome: KeyValueOperation.Outcome, _ process: DataValue,
        line: Int
    ) throws(HistoryError) {
        // A read without an answer says nothing.
        if outcome == .indeterminate, begun.verb.kind == .get { return notes.count(.unansweredRead, line: begun.line) }
        guard begun.hasValue || !begun.verb.sendsValue || outcome == .failed else {
            throw HistoryError(
                line: begun.line, "a \(begun.verb.rawValue) without 'value'", remedy: "it says what was written")
        }
        let values = OperationValues(model: model, verb: begun.verb, isAnswered: outcome == .ok)
        let (kind, argument, result) = try values.identities(
            sent: begun.value, answer: answer, line: line, begunOn: begun.line, vocabulary)
        isKeyed = isKeyed || begun.key != nil
        try append(
            KeyValueOperation(
                kind, key: vocabulary.number(ofKey: begun.key), client: vocabulary.session(of: process),
                argument: argument, result: result, outcome: outcome, invokedNanoseconds: begun.time,
                returnedNanoseconds: outcome == .indeterminate ? clock.now : clock.moment.end(after: begun.time)),
            line: line)
    }

    private mutating func append(_ operation: KeyValueOperation, line: Int) throws(HistoryError) {
        if reader.initial != nil, model == .mutex || ![.get, .put, .compareAndSet].contains(operation.kind) {
            throw HistoryError(
                line: line, "an operation that can't be judged with --initial",
                remedy: "that flag is for reads, writes and cas; begin the history with a write instead")
        }
        if operation.outcome == .indeterminate, operation.kind != .get { notes.count(.unanswered, line: line) }
        // Each growth copies the operations and touches new pages, so it is rare. Untouched pages cost no memory.
        if operations.count == operations.capacity {
            operations.reserveCapacity(min(4 * operations.count, reader.limit))
        }
        operations.append(operation)
    }

    // MARK: Ending

    /// Returns the history. Operations still in flight become indeterminate.
    mutating func finished(_ format: HistoryFormat) throws(HistoryError) -> ReadHistory {
        let isFull = isFull
        try addWaiting()
        guard events > 0 else {
            throw HistoryError(
                line: 0, "no event or operation in it",
                remedy: "a history has lines such as {:process 0, :type :invoke, :f :read, :value nil}")
        }
        var history = ReadHistory()
        (history.format, history.unsettledLine) = (format, clock.firstUnsettledLine)
        if isFull { history.obstacle = "the history has more than \(reader.limit) operations" }
        for (process, begun) in open.all.sorted(by: { $0.value.time < $1.value.time }) {
            try append(begun, answering: .null, .indeterminate, process, line: begun.line)
        }
        vocabulary.word(as: model.wording(isKeyed: isKeyed))
        history.operations = operations
        history.names = vocabulary.names
        // Without timestamps, an event's position in the file serves as its time.
        if !clock.hasTimes, !hasRecords { history.names.unit = "events" }
        history.areSessionsTold = !vocabulary.isOutOfSessions
        let order = format == .log ? "events happened in the order of the lines; a log's times aren't read" : nil
        notes.assumptions = [start, order, tuples.assumption, keyless].compactMap { $0 }
        history.notes = notes.sentences
        return history
    }

    private var start: String {
        switch model {
        case .mutex: "every lock starts free"
        case .append: "every list starts empty"
        case .register, .casRegister, .kv:
            "\(isKeyed ? "every key" : "the register") starts as "
                + (vocabulary.initial.map { "\($0)" } ?? "nil (--initial)")
        }
    }

    /// Says that operations without a key were put on one key, where others have one or the model has keys.
    private var keyless: String? {
        guard vocabulary.hasKeyless, isKeyed || model == .kv else { return nil }
        return "operations without a key are taken to be on one key of their own"
    }
}

extension DataValue {
    /// Whether the value looks like a store's word for how an operation ended: a keyword, `true` or `"OK"`.
    fileprivate var isStatus: Bool {
        switch self {
        case .symbol, .boolean: true
        default: term == "ok"
        }
    }
}
