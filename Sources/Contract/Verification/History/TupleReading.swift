/// Finds out whether the values of a history's events are `[key value]`, as Jepsen's independent keys write them, or
/// whether a value such as `[1 2]` is a list that a register holds.
///
/// An event with a value of another shape, or with an explicit key, proves that values are plain. A read invoked with
/// `[key nil]` proves that they are keyed, and so does a cas of `[key old new]`. Events are buffered until one decides the question. If none does before the
/// buffer is full, values are assumed to be keyed.
struct TupleReading {
    private static let mostWaiting = 100_000

    /// Whether a list of two is a key and its value; `nil` while that isn't known.
    private(set) var isKeyed: Bool?
    /// The events buffered while `isKeyed` is undecided.
    private(set) var waiting: [HistoryEvent] = []
    /// Whether an invocation with a list of two came before it was known what such a list is.
    private var hadPair = false
    private var isProved = false

    init(_ model: HistoryModel) {
        // A map always has keys, and a lock's value is never a list.
        isKeyed = model == .kv || model == .mutex ? true : nil
    }

    /// Buffers an event and decides `isKeyed` if the event allows it.
    mutating func wait(_ event: HistoryEvent) {
        waiting.append(event)
        if waiting.count == Self.mostWaiting { isKeyed = true }
        guard event.type == .invoke, event.client != nil else { return }
        guard event.key == nil, let tuple = event.tuple else {
            isKeyed = false
            return
        }
        hadPair = true
        let isRead = event.verb?.kind == .get
        if (isRead && tuple.value.isNull) || event.value.elements?.count == 3 { (isKeyed, isProved) = (true, true) }
    }

    /// Notes an event that is read after the question was decided.
    mutating func see(_ event: HistoryEvent) {
        guard isKeyed == false, !hadPair, event.key == nil, event.type == .invoke else { return }
        hadPair = event.tuple != nil
    }

    /// How lists of two were read, unless the history proves that they have keys; nil if it has none.
    var assumption: String? {
        guard hadPair, !isProved else { return nil }
        return isKeyed == true
            ? "a value such as [1 2] is a key and its value"
            : "a value such as [1 2] is a list and no [key value], since other invocations have no key"
    }

    /// Removes and returns the buffered events in order. If still undecided, values are assumed to be keyed.
    mutating func removeWaiting() -> [HistoryEvent] {
        isKeyed = isKeyed ?? true
        defer { waiting = [] }
        return waiting
    }
}
