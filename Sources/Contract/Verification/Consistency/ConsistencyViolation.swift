/// A history that breaks a model, and the few operations that show it.
public struct ConsistencyViolation: Sendable, Hashable {
    /// The model.
    public var model: ConsistencyModel
    /// The key, if a single key shows the violation.
    public var key: UInt32?
    /// A one-line summary of the violation.
    public var reason: String
    /// The operations that show the violation, without duplicates and minimised as far as the budget allowed.
    public var operations: [KeyValueOperation]
    /// The first operation whose result no order can explain; `nil` if none was identified.
    public var offender: KeyValueOperation?
    /// Whether the operations violate the model for any initial value of the key. If false, the key starts absent.
    public var isWhateverCameBefore: Bool
    var symptom: Counterexample.Symptom?
    var caveat: Caveat?

    /// A note on operations that are left out.
    enum Caveat: String {
        case earlierWrites = "an update replaced a value whose write isn't shown; the violation doesn't depend on that"
        case unreduced = "no short proof was found; these are only the operations at which the search ended"
    }

    /// Creates a violation, removing duplicate operations.
    public init(
        model: ConsistencyModel, key: UInt32?, reason: String, operations: [KeyValueOperation],
        offender: KeyValueOperation? = nil, isWhateverCameBefore: Bool = false
    ) {
        var seen: Set<KeyValueOperation> = []
        self.model = model
        self.key = key
        self.reason = reason
        self.operations = operations.filter { seen.insert($0).inserted }
        self.offender = offender
        self.isWhateverCameBefore = isWhateverCameBefore
    }

    /// The maximum number of events shown.
    static let mostShown = 48
    /// The number of events shown at each end of a longer window.
    private static let shownAtEnds = 12

    /// A readable counter-example that uses the history's names. The middle of a long window is omitted.
    public func counterexample(names: HistoryNames = .numbers) -> Counterexample {
        let middle = operations.count > Self.mostShown ? Self.shownAtEnds..<operations.count - Self.shownAtEnds : 0..<0
        let shown = operations.enumerated().filter { !middle.contains($0) || $1 == offender }.map(\.element)
        let symptom = names.wording == .mutex ? nil : symptom
        var notes = symptom == nil ? [] : ["  formally: \(reason)"]
        if isWhateverCameBefore { notes.append("  whatever the key held before") }
        if let caveat { notes.append("  \(caveat.rawValue)") }
        if operations.count > shown.count {
            notes.append("  ... and \(operations.count - shown.count) more between them, which the proof may need")
        }
        let place = names.wording == .store ? key.map { "key \(names.keyText($0)): " } ?? "" : ""
        var example = Counterexample(
            summary: "\(model.broken): \(place)\(symptom?.words ?? reason)",
            events: shown.map { names.event($0, isOffender: $0 == offender) }, notes: notes, unit: names.unit)
        example.symptom = symptom
        return example
    }
}

extension HistoryNames {
    /// The name of a key after the word "key".
    func keyText(_ number: UInt32) -> String { Int(number) < keys.count ? keys[Int(number)] : "\(number)" }
}

extension ConsistencyModel {
    /// The phrase that opens the summary of a violation.
    var broken: String {
        switch self {
        case .linearizable: "not linearizable"
        case .sequential: "not sequentially consistent"
        case .regular: "not regular"
        case .session: "session guarantees broken"
        case .eventual: "not even eventually consistent"
        }
    }
}

/// The result of checking a history.
public enum ConsistencyFinding: Sendable, Hashable {
    /// The history satisfies the model.
    case correct
    /// The history violates the model.
    case violated(ConsistencyViolation)
    /// Nothing is proved either way.
    case unknown(reason: String)

    /// The finding as a verdict, with the names of the history.
    public func verdict(names: HistoryNames = .numbers) -> Verdict {
        switch self {
        case .correct: .correct
        case .violated(let violation): .violated(violation.counterexample(names: names))
        case .unknown(let reason): .unknown(reason: reason)
        }
    }
}
