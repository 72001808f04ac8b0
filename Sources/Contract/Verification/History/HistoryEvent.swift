/// The invocation or completion of an operation, as recorded in a history.
struct HistoryEvent {
    enum EventType: String, CaseIterable {
        case invoke, ok, fail, info

        init(parsing text: String, line: Int) throws(HistoryError) {
            guard let type = EventType(rawValue: text) else {
                throw HistoryError(
                    line: line, "no type of event '\(text)'",
                    remedy: "there are \(EventType.allCases.map(\.rawValue).joined(separator: ", "))")
            }
            self = type
        }
    }

    /// The texts of an unusual event. They are in an object, because each event is copied several times.
    private final class Texts {
        let function: String
        let suspect: String?
        let time: String?

        init(function: String, suspect: String?, time: String?) {
            (self.function, self.suspect, self.time) = (function, suspect, time)
        }
    }

    /// The process, by its number or name; nil if it is no client.
    var client: DataValue?
    var type: EventType
    /// The operation that `function` names, if any model has it.
    var verb: HistoryModel.Verb?
    /// Whether the event has a value, be it nil.
    var hasValue = false
    /// The number of its ``HistoryNotes/skippedFields`` that the notes haven't counted yet.
    var skippedFields: UInt8 = 0
    var key: DataValue?
    /// Nanoseconds, if the event has a time.
    var time: Int64?
    /// The event's index in the history, if given.
    var index: Int64?
    var line: Int
    /// The value, or the two elements of a list, which then needs no allocation.
    private var first = DataValue.null
    private var second: DataValue?
    private var texts: Texts?

    /// An event whose fields are still to be set.
    init(line: Int) { (type, self.line) = (.info, line) }

    /// An event without a value.
    init(process: DataValue, type: EventType, function: String, line: Int) {
        (client, self.type, self.line) = (Self.client(process, doing: function), type, line)
        verb = HistoryModel.Verb(rawValue: function)
        if verb == nil { texts = Texts(function: function, suspect: nil, time: nil) }
    }

    var function: String { texts?.function ?? verb?.rawValue ?? "" }
    /// An unknown field that may hold the value that the event lacks.
    var suspect: String? { texts?.suspect }
    /// The time as it was written, if it is no bare whole number.
    var timeText: String? { texts?.time }

    /// The value; null if the event has none.
    var value: DataValue { second.map { .list([first, $0]) } ?? first }

    /// Sets the value, or with two arguments a list of them.
    @inline(__always)
    mutating func setValue(_ first: consuming DataValue, _ second: consuming DataValue? = nil) {
        (self.first, self.second, hasValue) = (first, second, true)
    }

    /// The value as a key and that key's value, if it has such a shape.
    @inline(__always)
    var tuple: (key: DataValue, value: DataValue)? {
        guard let second else { return tupleOfList }
        // A plain `[old new]` is no key with its value.
        return verb == .cas && second.elements == nil ? nil : (first, second)
    }

    private var tupleOfList: (key: DataValue, value: DataValue)? {
        guard let elements = first.elements else { return nil }
        if verb == .cas, elements.count == 3 { return (elements[0], .list([elements[1], elements[2]])) }
        guard elements.count == 2, verb != .cas || elements[1].elements != nil else { return nil }
        return (elements[0], elements[1])
    }

    /// The client that a process is. The nemesis is none, and neither is a named process that does something which no
    /// model knows.
    static func client(_ process: DataValue, doing function: String) -> DataValue? {
        guard let name = process.term else { return process }
        if let number = Int64(name) { return .integer(number) }
        let isOperation = HistoryModel.Verb(rawValue: function) != nil || function == "txn"
        return isOperation && name != "nemesis" ? process : nil
    }
}

extension HistoryEvent {
    static let fieldNames = ["process", "type", "f", "value", "time", "index", "key"]

    /// An event from a map with the keys `process`, `type`, `f`, `value` and, optionally, `key`, `time`, `index`.
    init(_ fields: HistoryFields, _ notes: inout HistoryNotes) throws(HistoryError) {
        line = fields.line
        guard let type = fields["type"]?.term else { throw Self.missing("type", "invoke, ok, fail or info", fields) }
        guard let function = fields["f"]?.term else { throw Self.missing("f", "what was done, such as read", fields) }
        switch fields["process"] {
        case .integer?, .text?, .symbol?: client = fields["process"].flatMap { Self.client($0, doing: function) }
        default: throw Self.missing("process", "which process did it", fields)
        }
        self.type = try EventType(parsing: type, line: fields.line)
        verb = HistoryModel.Verb(rawValue: function)
        if let value = fields["value"] { setValue(value) }
        key = fields["key"] == .null ? nil : fields["key"]
        time = Self.integer(fields["time"], fields.line, &notes)
        let timeText = fields["time"].flatMap { time != nil || $0.isNull ? nil : $0.word ?? $0.description }
        texts = Texts(function: function, suspect: hasValue ? nil : fields.suspect, time: timeText)
        index = Self.integer(fields["index"], fields.line, &notes)
        guard client != nil else { return }
        notes.skip(unknownOf: fields)
        for name in fields.unknown { notes.skippedFields.remember(name) }
    }

    private static func integer(_ value: DataValue?, _ line: Int, _ notes: inout HistoryNotes) -> Int64? {
        if case .integer(let number)? = value { return number }
        if value ?? .null != .null { notes.count(.unreadableTime, line: line) }
        return nil
    }

    private static func missing(_ name: String, _ what: String, _ fields: HistoryFields) -> HistoryError {
        let other = fields[name] == nil ? fields.suspect.map { " ('\($0.prefix(40))' is unknown)" } : nil
        return HistoryError(line: fields.line, "an event without '\(name)'\(other ?? "")", remedy: "it says \(what)")
    }
}
