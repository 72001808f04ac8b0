import Verification

/// An operation on a group of names, with its result.
struct NameStep: Sendable {
    /// The verifier of the file that has each name; 0 for none.
    typealias State = SIMD4<UInt64>

    /// The value of something that no user has created.
    static let foreign = UInt64.max
    /// The value that stands for all files which no answer has shown.
    static let unseen = UInt64.max - 1

    enum Effect: UInt8, Sendable {
        /// The name had `value`.
        case see
        /// The directory was as the listing with the number `value` says.
        case list
        /// A rename found a file under the name, and `value` under the target.
        case collide
        case create
        /// Of `value`, or of any file if the operation wasn't answered.
        case delete, rename
    }

    var group: UInt64
    var value: UInt64
    var span: Span
    var effect: Effect
    var name: UInt8
    var target: UInt8

    var isAnswered: Bool { span.received != Span.never }

    var changesState: Bool { effect.rawValue >= Effect.create.rawValue }

    /// The state after the operation; nil if it can't have had its result, or an effect, in this one.
    func apply(to state: State, listings: [State]) -> State? {
        let (name, target) = (Int(name), Int(target))
        var next = state
        switch effect {
        case .see: return state[name] == value ? state : nil
        case .list: return state == listings[Int(value)] ? state : nil
        case .collide: return state[name] != 0 && state[target] == value ? state : nil
        case .create:
            guard state[name] == 0 else { return nil }
            next[name] = value
        case .delete, .rename:
            guard isAnswered ? state[name] == value : state[name] != 0, effect == .delete || state[target] == 0 else {
                return nil
            }
            if effect == .rename { next[target] = state[name] }
            next[name] = 0
        }
        return next
    }

    func event(listings: [State], isOffender: Bool) -> Counterexample.Event {
        func text(_ value: UInt64) -> String {
            value == 0
                ? "nothing" : value == Self.foreign ? "a foreign file" : value == Self.unseen ? "a file" : value.label
        }
        let result = isAnswered ? text(value) : "?"
        let label =
            switch effect {
            case .see: "find \(name) → \(result)"
            case .list:
                "list → " + (0..<State.scalarCount).map { text(listings[Int(value)][$0]) }.joined(separator: ", ")
            case .collide: "rename \(name) to \(target) → \(result) is in the way"
            case .create: "create \(name) as \(text(value))"
            case .delete: "delete \(name) → \(result)"
            case .rename: "rename \(name) to \(target) → \(result)"
            }
        return span.event(label, isOffender: isOffender)
    }
}
