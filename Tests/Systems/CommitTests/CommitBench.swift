import ByteCoding
import ProtocolKit

@testable import Banking
@testable import Commit

/// Steps one node of two-phase commit, keeps its log and snapshot, and gives access to its effects.
final class CommitBench {
    var node: TwoPhaseCommit
    var effects = Effects<TwoPhaseCommit>()
    var now = UInt64.seconds(1)
    /// Everything written since the start.
    var log: [LogRecord] = []
    var snapshot: (mark: SnapshotMark, data: Bytes)?
    /// Everything ever written, as if no prefix had been discarded.
    var undiscarded: [LogRecord] = []
    /// The effects of the node's start.
    private(set) var startEffects: [Effect<TwoPhaseCommit>] = []
    private var begun: (mark: SnapshotMark, data: [UInt8])?

    var shard: Shard { node.roles.participant.shard }
    var table: TransactionTable { node.roles.coordinator.table }

    init(
        _ id: UInt32, options: VariantOptions = VariantOptions(), mutation: String? = nil,
        recovery: Recovery = Recovery(incarnation: 1, seed: 1), limits: (inout TwoPhaseOptions) -> Void = { _ in }
    ) throws {
        var settings = try TwoPhaseCommitSystem(options: options, mutation: mutation).settings
        limits(&settings)
        node = TwoPhaseCommit(id: NodeID(id), members: 4, settings: settings)
        log = recovery.log
        snapshot = recovery.snapshot
        startEffects = step(.start(recovery))
        guard id == 0 else { return }
        for participant in UInt32(1)...3 { step(.linkUp(NodeID(participant))) }
    }

    /// The node after a crash that lost nothing.
    func restarted(incarnation: UInt64 = 2) throws -> CommitBench {
        let id: UInt32 = node.roles.isCoordinator ? 0 : UInt32(shard.number + 1)
        return try CommitBench(
            id, recovery: Recovery(incarnation: incarnation, seed: 1, snapshot: snapshot, log: log))
    }

    @discardableResult
    func step(_ input: Input<TwoPhaseCommit>) -> [Effect<TwoPhaseCommit>] {
        effects.removeAll()
        node.step(input, at: Now(monotonic: now, wall: now), effects: &effects)
        for effect in effects.list {
            switch effect {
            case .append(let record):
                log.append(record)
                undiscarded.append(record)
            case .discardPrefix(let index): log.removeAll { $0.index <= index }
            case .beginSnapshot(let mark): begun = (mark, [])
            case .writeSnapshot(let data): begun?.data += data.array
            case .commitSnapshot: snapshot = begun.map { ($0.mark, Bytes($0.data)) }
            default: break
            }
        }
        let list = effects.list
        effects.removeAll()
        // Everything is durable at once, which has no further effects.
        node.step(.persisted(through: effects.lastTicket), at: Now(monotonic: now, wall: now), effects: &effects)
        effects.list = list
        return list
    }

    func balance(_ account: UInt32) -> Int64? { shard.accounts.read(account, 1)?.first }

    @discardableResult
    func receive(_ message: TwoPhaseMessage, from node: UInt32 = 0) -> [Effect<TwoPhaseCommit>] {
        step(.message(message, from: NodeID(node)))
    }

    @discardableResult
    func ask(_ operation: BankOperation, _ sequence: UInt64 = 0) -> [Effect<TwoPhaseCommit>] {
        ask(.bank(BankRequest(operation)), sequence)
    }

    @discardableResult
    func ask(_ request: CommitRequest, _ sequence: UInt64 = 0) -> [Effect<TwoPhaseCommit>] {
        step(.request(request, RequestToken(connection: ConnectionID(1), sequence: sequence)))
    }

    /// Prepares and commits a transaction at a participant.
    func commit(_ id: UInt64, _ work: Work) {
        receive(Self.begin(id, work))
        receive(.commit(id: id))
    }

    /// Delivers the yes votes of nodes 1 and 2 to the coordinator.
    func voteYes(_ id: UInt64) {
        for node in UInt32(1)...2 { receive(Self.yes(id), from: node) }
    }

    static func begin(
        _ number: UInt64, age: UInt64? = nil, _ work: Work, oldest: UInt64 = 1,
        participants: NodeSet = [.init(0), .init(1)],
        deciders: NodeSet = NodeSet(0)
    ) -> TwoPhaseMessage {
        let assignment = Assignment(
            id: TransactionID(number), age: TransactionID(age ?? number), oldest: TransactionID(oldest),
            participants: participants, deciders: deciders, work: work)
        return work.isReading ? .read(.read(assignment)) : .prepare(assignment)
    }

    static func yes(_ id: UInt64) -> TwoPhaseMessage { .vote(Ballot(id: TransactionID(id), vote: .yes)) }

    static func no(_ id: UInt64, _ reason: AbortReason) -> TwoPhaseMessage {
        .vote(Ballot(id: TransactionID(id), vote: .no(reason)))
    }
}

extension [Effect<TwoPhaseCommit>] {
    /// The messages sent, their receivers, and the tickets that they wait for.
    var sends: [(message: TwoPhaseMessage, to: UInt32, after: Ticket)] {
        compactMap {
            if case .send(let message, let node, let ticket) = $0 { (message, node.rawValue, ticket) } else { nil }
        }
    }

    var messages: [TwoPhaseMessage] { sends.map(\.message) }

    var replies: [(response: BankResponse, after: Ticket)] {
        compactMap { if case .reply(let response, _, let ticket) = $0 { (response, ticket) } else { nil } }
    }

    var votes: [Vote] {
        messages.compactMap { if case .vote(let ballot) = $0 { ballot.vote } else { nil } }
    }

    /// The messages of reading transactions.
    var readings: [ReadMessage] {
        messages.compactMap { if case .read(let message) = $0 { message } else { nil } }
    }

    var kinds: [RecordKind] {
        compactMap { if case .append(let record) = $0 { RecordKind(rawValue: record.kind) } else { nil } }
    }
}

extension BankResponse {
    /// The reason, if the request was rejected.
    var rejection: String? { if case .refused(.rejected(let reason)) = self { reason } else { nil } }

    /// The values, if the request returned any.
    var values: [Int64]? { if case .result(.values(let values)) = self { values } else { nil } }
}
