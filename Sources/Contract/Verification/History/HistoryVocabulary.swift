/// Numbers the values, keys and processes of a history, and keeps a limited number of display names.
///
/// Positive integers below 2⁶⁰ are their own identities (0 has 2⁶⁰), and those of texts follow from the texts
/// (``TextIdentity``). Any other value has one between 2⁶⁰ and 2⁶¹ that follows from its ``DataValue/encoding``; n such
/// values collide with a probability of about n² 2⁻⁶¹. So no table grows with the number of values.
///
/// It is a class because a struct would be copied with all its tables for each call that only reads it.
final class HistoryVocabulary {
    private static let mostNames = 100_000
    private static let longestName = 40

    private(set) var names = HistoryNames()
    private var keys = ValueMap<UInt32>()
    /// The number of the key of operations that have none.
    private var keyless: UInt32?
    private var sessions = ValueMap<UInt16>()
    /// Whether the empty string equals an absent key, as in models that concatenate strings.
    private let isEmptyTextAbsent: Bool
    /// Whether an object such as `{"identity":"c0…"}` stands for an identity (``OperationRecordReader``).
    var readsIdentities = false
    /// Whether there were more processes than session numbers.
    private(set) var isOutOfSessions = false

    /// The value that every key begins with, if it isn't nil.
    let initial: DataValue?
    /// The identity that the initial value would have otherwise. The checkers begin with an absent value, so the two
    /// change places.
    private var displaced = ValueIdentity.absent

    init(_ model: HistoryModel, initial: DataValue? = nil) {
        isEmptyTextAbsent = model == .kv
        names.areValuesIntegers = true
        self.initial = initial
        guard let initial else { return }
        displaced =
            initial.elements.flatMap { model == .kv ? ownIdentity(ofList: $0) : nil } ?? ownIdentity(of: initial)
        names.values[displaced] = "nil"
        names.values[ValueIdentity.absent] = initial.description
    }

    // MARK: Values

    /// The identity of a value; the initial value, usually null, maps to ``ValueIdentity/absent``.
    func identity(of value: DataValue) -> UInt64 { exchanged(ownIdentity(of: value)) }

    /// The identity of a list that was read.
    func identity(ofList pieces: [DataValue]) -> UInt64 { exchanged(ownIdentity(ofList: pieces)) }

    private func exchanged(_ identity: UInt64) -> UInt64 {
        identity == displaced ? ValueIdentity.absent : identity == ValueIdentity.absent ? displaced : identity
    }

    private func ownIdentity(of value: DataValue) -> UInt64 {
        switch value {
        case .null: return ValueIdentity.absent
        case .integer(let number) where number >= 0 && number < 1 << 60:
            return number == 0 ? 1 << 60 : UInt64(number)
        case .text(let text) where !text.isEmpty || isEmptyTextAbsent:
            return named(TextIdentity.identity(of: text)) { value.description }
        default:
            if readsIdentities, let plain = Self.plainIdentity(value) { return plain }
            let digest = ValueIdentity.mixed(TextIdentity.identity(of: value.encoding)) >> 4
            return named(1 << 60 | max(1, digest)) { value.description }
        }
    }

    /// The identity that an object names, or `nil`.
    private static func plainIdentity(_ value: DataValue) -> UInt64? {
        guard case .map(let pairs) = value, pairs.count == 1 else { return nil }
        switch (pairs[0].key.word, pairs[0].value) {
        case ("integer"?, .integer(let number)) where (-(1 << 61)..<1 << 61).contains(number):
            return ValueIdentity.integer(number)
        case ("identity"?, .text(let text)): return UInt64(String(decoding: text, as: UTF8.self), radix: 16)
        default: return nil
        }
    }

    private func ownIdentity(ofList pieces: [DataValue]) -> UInt64 {
        let whole = ValueIdentity.list(pieces.map { ownIdentity(of: $0) })
        return pieces.count > 1 ? named(whole) { DataValue.list(pieces).description } : whole
    }

    private func named(_ identity: UInt64, _ name: () -> String) -> UInt64 {
        let isKnown = identity == ValueIdentity.absent || names.values[identity] != nil
        guard !isKnown, names.values.count < Self.mostNames else { return identity }
        let full = name()
        names.values[identity] = full.count > Self.longestName ? "\(full.prefix(Self.longestName))…" : full
        return identity
    }

    // MARK: Keys and processes

    /// The number of a key; `nil` stands for the only key of a history without keys.
    func number(ofKey key: DataValue?) -> UInt32 {
        if let number = key.map({ keys[$0] }) ?? keyless { return number }
        let number = UInt32(truncatingIfNeeded: names.keys.count)
        if let key { keys.insert(number, at: key) } else { keyless = number }
        names.keys.append(key.map(Self.name) ?? "")
        return number
    }

    /// Whether an operation had no key.
    var hasKeyless: Bool { keyless != nil }

    /// The session number of a process. Once the numbers run out, further processes share the last one.
    func session(of process: DataValue) -> UInt16 {
        if let number = sessions[process] { return number }
        guard let number = UInt16(exactly: sessions.count), number < .max else {
            isOutOfSessions = true
            return .max
        }
        sessions.insert(number, at: process)
        names.actors.append("process \(Self.name(process))")
        return number
    }

    /// A text without its quotes, anything else as it is.
    private static func name(_ value: DataValue) -> String {
        if case .text(let text) = value { DataValue.shown(text) } else { value.description }
    }

    func word(as wording: HistoryNames.Wording) { names.wording = wording }
}
