import ArgumentParser
import Harness
import Isolation
import Verification

/// The value of `check --model`.
enum CheckedModel: Hashable, CaseIterable, ExpressibleByArgument {
    case operations(HistoryModel)
    case transactions(TransactionReader.Model)
    case bank

    static let allCases =
        HistoryModel.allCases.map(operations) + TransactionReader.Model.allCases.map(transactions) + [.bank]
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
        }
    }

    var takesInitialValue: Bool { [.register, .casRegister, .kv].map(Self.operations).contains(self) }
}

/// The value of `check --consistency`.
enum CheckedConsistency: Hashable, CaseIterable, ExpressibleByArgument {
    case operations(ConsistencyModel)
    case transactions(IsolationLevel)

    static let allCases = ConsistencyModel.allCases.map(operations) + IsolationLevel.allCases.map(transactions)
    static var allValueStrings: [String] { allCases.map(\.defaultValueDescription) }

    init?(argument: String) {
        // Elle has both names for it.
        let name = argument == "strong-serializable" ? IsolationLevel.strictSerializable.rawValue : argument
        guard let known = Self.allCases.first(where: { $0.defaultValueDescription == name }) else { return nil }
        self = known
    }

    /// The name.
    var defaultValueDescription: String {
        switch self {
        case .operations(let model): model.rawValue
        case .transactions(let level): level.rawValue
        }
    }

    /// The isolation level. Linearizability of whole transactions is strict serializability.
    func level(for model: CheckedModel) throws(ScenarioError) -> IsolationLevel {
        if case .transactions(let level) = self { return level }
        guard self == .operations(.linearizable) else { throw refusal(model, IsolationLevel.allCases.map(\.rawValue)) }
        return .strictSerializable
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
