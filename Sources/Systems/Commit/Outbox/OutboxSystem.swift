import ProtocolKit
import Verification

/// A transactional outbox over a sharded bank: node 0 forwards requests, the others keep accounts.
public struct OutboxSystem: BankSystem {
    public typealias Node = Outbox

    struct Options: SystemOptions {
        let shared: LongLivedOptions

        init(_ options: inout OptionReader) {
            shared = LongLivedOptions(&options, faults: [.forgetStep, .forgetMessage, .consumeTwice])
        }
    }

    let settings: LongLivedOptions

    public static let descriptor = SystemDescriptor(
        name: "outbox", family: .commit, summary: "the payer pays at once, a message pays the payee later",
        source: "Helland, CIDR 2007", options: Options.self, defaultNodes: 4, nodeRange: 2...9
    ).noting(.outbox)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        settings = try Options(options, mutation: mutation, for: Self.descriptor).shared
    }

    /// The node that clients talk to (node 0) or a participant.
    public func makeNode(_ id: NodeID, members: [NodeID]) -> Outbox {
        let sharding = Sharding(participants: members.count - 1)
        return Outbox(
            coordinator: MessageRelay(table: LongLivedTable(node: id, sharding: sharding, settings: settings)))
    }

    /// The first node forwards requests.
    public func role(of node: NodeID, nodes: Int) -> String? { node == NodeID(0) ? "front" : "participant" }
    /// Equal for all nodes once every message has arrived.
    public static func replicaState(of node: Node) -> ReplicaState? { node.coordinator.table.quietState }

    /// Where participants can be killed.
    public static var crashPoints: [CrashPoint] {
        [
            CrashPoint("executed", "participant: it has executed a transfer or a message, which isn't on disk"),
            CrashPoint("answered", "participant: a message has arrived, which isn't logged"),
        ]
    }

    public static var invariants: [InvariantCheck<Outbox>] {
        [InvariantCheck(NoOverdraft(accounts: StoredField(\Outbox.coordinator.table.ledger.accounts)))]
    }

    /// The cost of an operation without conflicts, for N participants *touched by the transaction*.
    ///
    /// **A transfer**: request, the same request to the payer's participant, its answer and the reply are 4 delays. The
    /// client waits for one sync, however many payees there are. Each of the N − 1 other participants gets a message,
    /// forces the payment and answers: including those of the request itself, there are 2N messages and N syncs. A
    /// message's delivery is logged with the next transfer's record.
    ///
    /// **A refusal** is on disk before it is answered: 4 delays, 2 messages, one sync.
    ///
    /// **An audit** reads the present balances: 4 delays, 2 messages for each participant.
    public func costs(nodes: Int) -> [OperationCost] {
        let all = nodes - 1
        return [
            cost("transfer", "committed", min(2, all)), cost("local", "committed", 1), cost("payout", "committed", all),
            cost("overdraft", "aborted", 1), Self.auditCost(participants: all),
        ]
    }

    private func cost(_ kind: String, _ outcome: String, _ touched: Int) -> OperationCost {
        OperationCost(
            kind: kind, outcome: outcome, messageDelays: 4, messages: 2 * touched, syncDelays: 1, syncs: touched)
    }
}
