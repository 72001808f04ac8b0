import ProtocolKit
import Verification

/// TCC over a sharded bank: one coordinator and the participants.
public struct TryConfirmCancelSystem: BankSystem {
    public typealias Node = TryConfirmCancel

    struct Options: SystemOptions {
        let shared: LongLivedOptions

        init(_ options: inout OptionReader) {
            shared = LongLivedOptions(
                &options,
                faults: [.forgetBegin, .forgetStep, .repeatCompensation, .refuseEmptyCancel, .acceptLateTry])
        }
    }

    let settings: LongLivedOptions

    public static let descriptor = SystemDescriptor(
        name: "tcc", family: .commit, summary: "try, confirm or cancel: money is reserved without locks",
        source: "Pardon & Pautasso, WWW Companion 2014", options: Options.self, defaultNodes: 4, nodeRange: 2...9
    ).noting(.tryConfirmCancel)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try Options(options, mutation: mutation, for: Self.descriptor).shared
    }

    /// The coordinator (node 0) or a participant.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> TryConfirmCancel {
        let sharding = Sharding(participants: members.count - 1)
        return TryConfirmCancel(
            coordinator: ReservationCoordinator(
                table: LongLivedTable(node: id, sharding: sharding, settings: settings)))
    }

    /// Equal for all nodes once everything is confirmed or cancelled.
    public static func replicaState(of node: Node) -> ReplicaState? { node.coordinator.table.quietState }

    /// Where the coordinator and the participants can be killed.
    public static var crashPoints: [CrashPoint] {
        [
            CrashPoint("begun", "coordinator: the transaction's record is being written, no participant knows of it"),
            CrashPoint("answered", "coordinator: all have reserved, confirmed or cancelled; no answer has been sent"),
            CrashPoint("turned-back", "coordinator: a reservation is refused or overdue, nothing is cancelled"),
            CrashPoint("executed", "participant: it has reserved, confirmed or cancelled, which isn't on disk"),
        ]
    }

    public static var invariants: [InvariantCheck<TryConfirmCancel>] {
        [InvariantCheck(NoOverdraft(accounts: StoredField(\TryConfirmCancel.coordinator.table.ledger.accounts)))]
    }

    /// The cost of an operation without conflicts, for N participants *touched by the transaction*.
    ///
    /// **A transaction that commits** with N ≥ 2: the client is answered once all have reserved: 4 delays. TRY, CONFIRM
    /// and the answers to them are 4N messages. The transaction's record is forced, then all reservations at the same
    /// time: 2 sync delays. With the confirmations there are 2N + 1 syncs.
    ///
    /// **A transaction that aborts** because one of N can't reserve: the refusal is on disk before it is answered, and
    /// the N − 1 others cancel: 4N − 2 messages and 2N syncs.
    ///
    /// **One participant** needs no reservation: 4 delays, 2 messages, one sync.
    ///
    /// **An audit** reads the present balances: 4 delays, 2 messages for each participant.
    public func costs(nodes: Int) -> [OperationCost] {
        let all = nodes - 1
        return [
            cost("transfer", "committed", min(2, all)), cost("local", "committed", 1), cost("payout", "committed", all),
            cost("overdraft", "aborted", min(2, all)), Self.auditCost(participants: all),
        ]
    }

    private func cost(_ kind: String, _ outcome: String, _ touched: Int) -> OperationCost {
        guard touched > 1 else {
            return OperationCost(
                kind: kind, outcome: outcome, messageDelays: 4, messages: 2, syncDelays: 1, syncs: 1)
        }
        // A participant that has refused isn't asked again.
        let ending = outcome == "committed" ? touched : touched - 1
        return OperationCost(
            kind: kind, outcome: outcome, messageDelays: 4, messages: 2 * (touched + ending), syncDelays: 2,
            syncs: 1 + touched + ending, disksBusy: touched)
    }
}
