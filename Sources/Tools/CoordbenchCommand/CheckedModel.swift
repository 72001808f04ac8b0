import ArgumentParser
import Harness
import InputFiles
import Isolation
import Verification

/// The value of `check --model`.
enum CheckedModel: Hashable, CaseIterable, ExpressibleByArgument {
    case operations(HistoryModel)
    case transactions(TransactionReader.Model)
    case bank
    case set

    static let allCases =
        HistoryModel.allCases.map(operations) + TransactionReader.Model.allCases.map(transactions) + [.bank, .set]
    static var allValueStrings: [String] { allCases.map(\.name) }

    init?(argument: String) {
        guard let model = Self.allCases.first(where: { $0.name == argument }) else { return nil }
        self = model
    }

    var name: String {
        switch self {
        case .operations(let model): model.rawValue
        case .transactions(let model): model.rawValue
        case .bank: "bank"
        case .set: "set"
        }
    }

    var takesInitialValue: Bool { [.register, .casRegister, .kv].map(Self.operations).contains(self) }
}

/// The value of `check --consistency`.
enum CheckedConsistency: Hashable, CaseIterable, ExpressibleByArgument {
    case operations(ConsistencyModel)
    case transactions(NamedLevel)

    static let allCases = ConsistencyModel.allCases.map(operations) + NamedLevel.all.map(transactions)
    static var allValueStrings: [String] { allCases.map(\.defaultValueDescription) }

    init?(argument: String) {
        // Elle has two names for each of these.
        let synonyms = [
            "strong-serializable": IsolationLevel.strictSerializable, "conflict-serializable": .serializable,
        ]
        let name = synonyms[argument]?.rawValue ?? argument
        guard let known = Self.allCases.first(where: { $0.defaultValueDescription == name }) else { return nil }
        self = known
    }

    /// The name.
    var defaultValueDescription: String {
        switch self {
        case .operations(let model): model.rawValue
        case .transactions(let level): level.name
        }
    }

    /// The isolation level. Linearizability of whole transactions is strict serializability.
    func level(for model: CheckedModel) throws(ScenarioError) -> NamedLevel {
        if case .transactions(let level) = self { return level }
        guard self == .operations(.linearizable) else { throw refusal(model, NamedLevel.all.map(\.name)) }
        return NamedLevel(.strictSerializable)
    }

    /// Whether a set must be linearizable. Otherwise it must only be complete in the end.
    func isSetLinearizable() throws(ScenarioError) -> Bool {
        let valid = [ConsistencyModel.linearizable, .eventual]
        guard valid.map(Self.operations).contains(self) else { throw refusal(.set, valid.map(\.rawValue)) }
        return self == .operations(.linearizable)
    }

    func model(for model: CheckedModel) throws(ScenarioError) -> ConsistencyModel {
        guard case .operations(let known) = self else {
            throw refusal(model, ConsistencyModel.allCases.map(\.rawValue))
        }
        return known
    }

    private func refusal(_ model: CheckedModel, _ valid: [String]) -> ScenarioError {
        ScenarioError(
            "model \(model.name) isn't checked against \(defaultValueDescription), but against "
                + valid.joined(separator: ", "), at: .commandLine("--consistency"))
    }
}
