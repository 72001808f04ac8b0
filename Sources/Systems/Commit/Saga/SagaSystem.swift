import ProtocolKit
import Verification

struct SagaOptions: SystemOptions {
    enum Side: String, CaseIterable { case payer, payees }

    let shared: LongLivedOptions
    let beginsWithPayer: Bool
    let retries: Int

    init(_ options: inout OptionReader) {
        shared = LongLivedOptions(
            &options, faults: [.forgetBegin, .forgetStep, .skipCompensation, .repeatCompensation, .compensateAtOnce])
        let first = options.choice(
            "first", default: Side.payer,
            "whose step comes first: the payer's, which may be refused, or the payees', who may spend the money "
                + "before a compensation")
        beginsWithPayer = first == .payer
        retries = options.integer(
            "retries", 0...1_000, default: 10,
            "how many times a refused compensation is retried before the saga is parked for an operator")
    }
}

/// Orchestrated sagas over a sharded bank: one coordinator and the participants.
public struct SagaSystem: BankSystem {
    public typealias Node = Saga

    let settings: SagaOptions

    public static let descriptor = SystemDescriptor(
        name: "saga", family: .commit, summary: "local transactions one after the other, compensated if one is refused",
        source: "Garcia-Molina & Salem, SIGMOD 1987", options: SagaOptions.self, defaultNodes: 4, nodeRange: 2...9
    ).noting(.saga)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try SagaOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// A saga that can't be finished is compensated. Others see its intermediate states.
    public var promise: TransactionPromise {
        var promise = TransactionPromise(atomicity: .compensated, isolation: .readUncommitted)
        promise.creditsPayeesFirst = !settings.beginsWithPayer
        return promise
    }

    /// The coordinator (node 0) or a participant.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> Saga {
        let sharding = Sharding(participants: members.count - 1)
        return Saga(
            coordinator: SagaCoordinator(
                table: LongLivedTable(node: id, sharding: sharding, settings: settings.shared), settings: settings))
    }

    /// Equal for all nodes once every saga has ended.
    public static func replicaState(of node: Node) -> ReplicaState? { node.coordinator.table.quietState }

    /// Where the coordinator and the participants can be killed.
    public static var crashPoints: [CrashPoint] {
        [
            CrashPoint("begun", "coordinator: the saga's record is being written, no participant knows of it"),
            CrashPoint("answered", "coordinator: a step or compensation is done, the next isn't asked for"),
            CrashPoint("turned-back", "coordinator: a step is refused or overdue, nothing is compensated"),
            CrashPoint("executed", "participant: it has executed a step or compensation, which isn't on disk"),
        ]
    }

    public static var invariants: [InvariantCheck<Saga>] {
        [
            InvariantCheck(NoOverdraft(accounts: StoredField(\Saga.coordinator.table.ledger.accounts))),
            InvariantCheck(ReverseCompensation(StoredField(\Saga.coordinator.table.ledger))),
        ]
    }

    /// The cost of an operation without conflicts, for N participants *touched by the transaction*.
    ///
    /// **A saga that completes** with N ≥ 2: request, a message and an answer for each step, reply are 2N + 2 delays
    /// and 2N messages. The saga's record is forced, then each step's: N + 1 sync delays and syncs. The end record is
    /// written with the next saga's record.
    ///
    /// **A saga whose payer has insufficient funds**: if the payer's step comes first, its refusal ends the saga: 4
    /// delays, 2 messages. The refusal is logged, which makes 2 sync delays and 2 syncs. If the payer's step comes
    /// last, N − 1 steps have to be compensated: 2N − 1 steps and compensations, each with 2 delays, 2 messages and a
    /// sync.
    ///
    /// **One participant** commits atomically in one local transaction: 4 delays, 2 messages, one sync.
    ///
    /// **An audit** reads the present balances: 4 delays, 2 messages for each participant.
    public func costs(nodes: Int) -> [OperationCost] {
        let all = nodes - 1
        let two = min(2, all)
        return [
            cost("transfer", "committed", steps: two, of: two), cost("local", "committed", steps: 1, of: 1),
            cost("payout", "committed", steps: all, of: all),
            cost("overdraft", "aborted", steps: settings.beginsWithPayer ? 1 : 2 * two - 1, of: two),
            Self.auditCost(participants: all),
        ]
    }

    private func cost(_ kind: String, _ outcome: String, steps: Int, of participants: Int) -> OperationCost {
        let records = participants > 1 ? 1 : 0
        return OperationCost(
            kind: kind, outcome: outcome, messageDelays: 2 * steps + 2, messages: 2 * steps,
            syncDelays: steps + records,
            syncs: steps + records)
    }
}
