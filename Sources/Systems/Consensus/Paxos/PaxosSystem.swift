import KeyValue
import ProtocolKit
import Replication
import Verification
import Workload

struct PaxosOptions: SystemOptions {
    var batchCommands: Int
    /// The approximate payload limit of a decree; a larger command is proposed alone.
    var batchBytes = 1 << 20
    /// The mean of the first pause after a preemption, in nanoseconds.
    var backOff: UInt64
    /// The mean at which pauses stop doubling, in nanoseconds.
    var longestBackOff: UInt64
    /// The interval for retransmissions and for announcing decisions, in nanoseconds.
    var resendInterval: UInt64
    var quorums: QuorumOptions
    var replica: ReplicaOptions
    /// The maximum number of requests waiting to be proposed.
    var maximumWaiting = 1 << 16
    var hasSessions: Bool
    var fault: PaxosFault?

    init(_ options: inout OptionReader) {
        batchCommands = options.integer("batch", 1...4_096, default: 64, "maximum commands per decree")
        let pause = options.time(
            "backoff-us", 1...1_000_000, default: 1_000, following: .pause,
            "mean pause after a preemption in microseconds; doubles with each further one, up to a second")
        backOff = .microseconds(UInt64(pause))
        longestBackOff = options.pace().timeout(.seconds(1))
        resendInterval = options.pace().timeout(.milliseconds(50))
        quorums = QuorumOptions(&options)
        replica = ReplicaOptions(&options)
        hasSessions = options.toggle(
            "sessions", default: false, "clients have sessions: a retried command is applied once")
        fault = options.plantedFault()
    }
}

/// Planted faults that each disable one rule, to test the checkers.
enum PaxosFault: String, PlantedFault {
    case acceptBelowPromise =
        "accept-below-promise: an acceptor accepts only in the highest ballot it has promised (P1a, section 2.2)"
    case forgetPromise = "forget-promise: a promise is durable before it is given (section 2.5)"
    case skipSync = "skip-sync-before-accepted: an acceptance is durable before it is sent (section 2.5)"
    case proposeOwnValue =
        "propose-own-value: a proposer takes the value of the highest ballot found in phase 1 (P2c, section 2.2)"
    case reuseBallot = "reuse-ballot: a proposer never uses a ballot twice, across restarts (section 2.5)"
    case smallPhase1Quorum =
        "small-phase1-quorum: every phase-1 quorum intersects every phase-2 quorum (Howard et al. 2016, section 3)"
    case countOtherBallot =
        "count-other-ballot: a value is chosen when a quorum has accepted it in one ballot (section 2.2)"
    case acknowledgeBeforeQuorum =
        "ack-before-quorum: a value is chosen once a quorum has accepted it (section 2.2)"
    case renameDecree = "rename-decree: a decree keeps its name until another is decided in its slot"
    case learnLowerBallot =
        "learn-lower-ballot: a value accepted below the choosing ballot may differ from the chosen one"
}

// The rules that planted faults disable.
extension Paxos {
    /// Whether the acceptor has promised no higher ballot (P1a).
    func mayAccept(_ ballot: Ballot, for slot: LogIndex) -> Bool {
        ballot >= promise(for: slot) || options.fault == .acceptBelowPromise
    }
    var writesPromises: Bool { options.fault != .forgetPromise }
    /// The ticket that must be durable before an acceptance is sent.
    var acceptanceTicket: Ticket { options.fault == .skipSync ? .none : replica.log.journal.ticket }
    /// Whether phase 1 has found no value (P2c).
    func mayProposeOwn(_ current: Proposal) -> Bool { current.value == nil || options.fault == .proposeOwnValue }
    var ballotIncarnation: UInt64 { options.fault == .reuseBallot ? 0 : incarnation }
    /// Whether an acceptance is of the ballot in progress.
    func counts(_ ballot: Ballot) -> Bool { ballot == proposal?.ballot || options.fault == .countOtherBallot }
    var keepsNames: Bool { options.fault != .renameDecree }
    /// Whether the locally accepted value must be the chosen one (P2b).
    func isChosen(_ notice: Message.Notice) -> Bool {
        let held = replica.log.ballot(at: notice.decided)
        return held > .zero && (held >= notice.ballot || options.fault == .learnLowerBallot)
    }
}

extension PaxosOptions {
    /// The quorums that a proposer waits for.
    func awaited(_ sizes: QuorumSizes) -> QuorumSizes {
        switch fault {
        case .smallPhase1Quorum: QuorumSizes(unchecked: sizes.phase1 - 1, sizes.phase2)
        case .acknowledgeBeforeQuorum: QuorumSizes(unchecked: sizes.phase1, 1)
        default: sizes
        }
    }
}

/// The catalogue entry for a key-value store replicated by single-decree Paxos, one instance per slot.
public struct PaxosSystem: ClusterSystem {
    public typealias Node = Paxos<KeyValueStore>
    /// A client that asks the node it prefers.
    public typealias Client = KeyValueClient<Node>
    public typealias ProvidedService = KeyValueService

    let options: PaxosOptions

    public static let descriptor = SystemDescriptor(
        name: "paxos", family: .consensus,
        summary: "replicated key-value store, a decree per slot by competing proposers",
        source: "Lamport 2001, section 2; Howard, Malkhi & Spiegelman 2016", options: PaxosOptions.self,
        defaultNodes: 3, nodeRange: 1...9
    ).noting(.paxos)

    /// Paxos with the given options.
    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try PaxosOptions(options, mutation: mutation, for: Self.descriptor)
    }

    /// Checks that the quorums fit the number of nodes and intersect.
    public func check(nodes: Int) throws(OptionError) { _ = try options.quorums.sizes(nodes: nodes) }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Paxos(id: id, members: members, options: options)
    }

    /// Whether the `sessions` option is on.
    public var hasSessions: Bool { options.hasSessions }

    /// The theoretical costs, or none if ``check(nodes:)`` rejects the number of nodes.
    ///
    /// Every operation, including reads, takes request, 1a, 1b, 2a, 2b and reply (Lamport 2001, section 2.2). Each of
    /// the four protocol steps is N−1 messages. All acceptors sync their promises in parallel, then their acceptances.
    /// The other nodes learn the decision from the proposer's next 1a. A phase with a quorum of one still sends its
    /// messages but doesn't wait for replies.
    public func costs(nodes: Int) -> [OperationCost] {
        guard let sizes = try? options.quorums.sizes(nodes: nodes) else { return [] }
        let rounds = [sizes.phase1, sizes.phase2].count { $0 > 1 }
        return KeyValueService.kinds.map {
            OperationCost(
                kind: $0, messageDelays: 2 + 2 * rounds, messages: 4 * (nodes - 1), syncDelays: 2, syncs: 2 * nodes,
                disksBusy: nodes)
        }
    }

    /// Tolerates failures as long as both phases keep a quorum.
    ///
    /// A node that lost its disk returns as a learner and counts as permanently failed, because its earlier promises
    /// and acceptances are unknown.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: options.quorums.tolerated(nodes: nodes), replacesNodes: true)
    }

    /// Snapshots after every few decrees, decrees of few commands, proposers that hardly wait for each other.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        var options: [(name: String, value: String)] = []
        if random.chance(0.5) { options.append(("snapshot-bytes", "4096")) }
        if random.chance(0.25) { options.append(("batch", "\(1 + random.below(4))")) }
        if random.chance(0.25) { options.append(("backoff-us", "\(50 + random.below(500))")) }
        return VariantOptions(options)
    }

    /// A node's applied index and state digest.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replica.state }

    /// Lamport's safety properties and replica agreement.
    public static var invariants: [InvariantCheck<Node>] {
        [
            InvariantCheck(PaxosPromises()), InvariantCheck(PaxosValidity(\Node.replica)),
            InvariantCheck(PaxosStability(\Node.replica)), InvariantCheck(StateMachineSafety(\Node.replica)),
        ]
    }
}
