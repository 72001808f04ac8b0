import ByteCoding
import KeyValue
import ProtocolKit
import Replication

@testable import Consensus

typealias BackupNode = PrimaryBackup<KeyValueStore>
/// One node of a primary-backup cluster driven by hand, input by input.
typealias SteppedBackup = Stepped<BackupNode>

extension Stepped<BackupNode> {
    static var timeout: UInt64 { PrimaryBackupOptions().timeout }

    /// A started node whose stored log has entries of the given epochs.
    init(
        _ id: UInt32 = 0, of count: UInt32 = 3, options: PrimaryBackupOptions = PrimaryBackupOptions(),
        promised: UInt64 = 0, view: View? = nil, log: [UInt64] = [], incarnation: UInt64 = 1,
        isReplacement: Bool = false
    ) {
        let state = PrimaryBackupHardState(
            promised: ViewEpoch(promised), view: view ?? .first(of: Int(count)), isReplacement: false)
        let disk = SteppedDisk(
            log: log.enumerated().map { Self.entry(UInt64($0.offset) + 1, epoch: $0.element) },
            hardState: promised > 0 ? state.encoded() : nil)
        self.init(incarnation: incarnation, disk: disk, isReplacement: isReplacement) {
            BackupNode(id: NodeID(id), members: (0..<count).map(NodeID.init), options: options)
        }
    }

    static func entry(_ index: UInt64, epoch: UInt64) -> LogRecord {
        LogRecord(
            index: LogIndex(index), tag: epoch, kind: EntryKind.command.rawValue,
            payload: KeyValueRequest(.put(key: "k", value: Bytes("\(epoch).\(index)"))).payload)
    }

    static func view(_ epoch: UInt64, _ change: UInt64, _ members: Int...) -> View {
        View(
            number: ViewNumber(epoch: ViewEpoch(epoch), change: change), members: NodeSet(members.map { NodeSet($0) }))
    }

    /// Lets the failover timeout expire.
    mutating func expireFailoverTimer() {
        wait(2 * Self.timeout)
        pass(.timer(PrimaryBackupTimer.failover))
    }

    mutating func heartbeat() {
        wait(PrimaryBackupOptions().heartbeatInterval)
        pass(.timer(PrimaryBackupTimer.heartbeat))
    }

    /// Delivers a peer's reply to the current probe or promise request.
    mutating func promise(
        from: UInt32, view: View? = nil, end: (epoch: UInt64, index: UInt64) = (0, 0), promised: UInt64? = nil
    ) {
        let isProbe = node.role == .asking
        receive(
            .promise(
                ViewPromise(
                    epoch: node.promised, isProbe: isProbe,
                    promised: promised.map { ViewEpoch($0) } ?? (isProbe ? .zero : node.promised),
                    view: view ?? .first(of: node.nodes.count),
                    end: LogEnd(epoch: ViewEpoch(end.epoch), index: LogIndex(end.index)))), from: from)
    }

    /// A new primary whose no-op node 1 has acknowledged.
    static func established(options: PrimaryBackupOptions = PrimaryBackupOptions()) -> SteppedBackup {
        var primary = SteppedBackup(options: options)
        primary.becomePrimary()
        primary.match(1, from: 1)
        return primary
    }

    /// Times out, then receives a peer's replies to the probe and to the promise request.
    mutating func elect(
        by peer: UInt32, view: View? = nil, end: (epoch: UInt64, index: UInt64) = (0, 0), promised: UInt64? = nil
    ) {
        expireFailoverTimer()
        promise(from: peer, view: view, end: end, promised: promised)
        persist()
        promise(from: peer, view: view, end: end)
    }

    /// Becomes primary of a durable view with node 1.
    mutating func becomePrimary() {
        elect(by: 1)
        persist()
        receive(.viewAcceptance(node.accepted.number), from: 1)
    }

    /// A node's answer that its log agrees through an index.
    mutating func match(_ index: UInt64, from: UInt32, round: UInt64? = nil, isEligible: Bool = true) {
        let answer = UpdateAnswer(
            epoch: node.promised, round: round ?? node.replica.reads.round, isEligible: isEligible,
            outcome: .matched(LogIndex(index)))
        receive(.updateAnswer(answer), from: from)
    }

    /// The updates sent to a node.
    func updates(to peer: UInt32) -> [Update] {
        sent(to: peer).compactMap { if case .update(let message) = $0.message { message } else { nil } }
    }

    /// The answers to updates sent to a node.
    func answers(to peer: UInt32) -> [(answer: UpdateAnswer, after: Ticket)] {
        sent(to: peer).compactMap {
            if case .updateAnswer(let answer) = $0.message { (answer, $0.after) } else { nil }
        }
    }

    /// The promise given to a node.
    func promise(to peer: UInt32) -> ViewPromise? {
        sent(to: peer).lazy.compactMap { if case .promise(let promise) = $0.message { promise } else { nil } }.first
    }

    /// The views proposed to a node.
    func proposals(to peer: UInt32) -> [View] {
        sent(to: peer).compactMap { if case .viewProposal(let view) = $0.message { view } else { nil } }
    }

    /// The epochs of the log's entries.
    var epochs: [UInt64] { node.replica.log.records[node.replica.log.head...].map(\.tag) }

    /// The value of the key that hand-made entries write.
    var value: KeyValueResponse { node.replica.machine.query(KeyValueRequest(.get(key: "k")).payload) }

    /// How often an event was counted.
    func count(_ event: ProtocolEvent) -> Int {
        effects.list.count { if case .count(event, _) = $0 { true } else { false } }
    }
}

extension Update {
    /// A primary's message with entries of these epochs after an index.
    init(
        epoch: UInt64, after index: UInt64, of previous: UInt64, _ epochs: [UInt64], commit: UInt64 = 0,
        round: UInt64 = 0, wantsAnswer: Bool = true
    ) {
        let entries = epochs.enumerated().map { SteppedBackup.entry(index + 1 + UInt64($0.offset), epoch: $0.element) }
        self.init(
            epoch: ViewEpoch(epoch), previousIndex: LogIndex(index), previousEpoch: ViewEpoch(previous),
            commitIndex: LogIndex(commit), round: round, wantsAnswer: wantsAnswer,
            entries: ContiguousArray(entries))
    }
}
