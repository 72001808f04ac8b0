import Consensus
import Locks
import ProtocolKit
import Replication
import Verification
import Workload

struct RaftLockOptions: SystemOptions {
    let raft: RaftOptions
    let rules: LockMachine.Rules
    let sessionMilliseconds: UInt32

    init(_ options: inout OptionReader) {
        let queue = options.integer("queue", 1...100_000, default: 10_000, "maximum number of waiters per lock")
        sessionMilliseconds = UInt32(
            options.time(
                "session-ms", 100...3_600_000, default: 5_000, following: .timeout,
                "milliseconds of silence after which a client is removed from all queues; it keeps its leases"))
        let replica = ReplicaOptions(&options)
        let election = options.timeout(
            "election-ms", 10...60_000, default: 300,
            "shortest election timeout in milliseconds; lease expiry is checked six times per timeout")
        raft = RaftOptions(replica: replica, electionTimeout: election)
        rules = LockMachine.Rules(queueLimit: UInt32(queue), fault: options.plantedFault())
    }
}

/// Planted faults of the replicated locks, for tests of the checkers.
enum RaftLockFault: String, PlantedFault {
    case countedTokens = "counted-tokens: a token is a position in the log, not a counter that a restart resets"
    case leaseFromRequest = "lease-from-request: a lease runs from the grant, not from the request's arrival"
    case anyoneReleases = "anyone-releases: only its owner releases a lock, and only under the grant's token"
    case waitsOutliveSessions = "waits-outlive-sessions: requests leave their queues when their session ends"
    case lastFirst = "last-first: the oldest request is served first"
    case noFence = "no-fence: the resource refuses stale tokens"
}

/// Locks replicated with Raft, which tolerate the failure of a minority of the servers.
public struct RaftLockSystem: ClusterSystem {
    /// A server.
    public typealias Node = Raft<LockMachine>
    /// A client with a session.
    public typealias Client = RaftLockClient
    public typealias ProvidedService = LockService

    let options: RaftLockOptions

    public static let descriptor = SystemDescriptor(
        name: "raft-lock", family: .locks,
        summary: "replicated locks: sessions, leases, first-in-first-out queues and fencing tokens on Raft's log",
        source: "Burrows, The Chubby lock service, OSDI 2006; Ongaro's thesis 2014, chapters 3 and 6",
        options: RaftLockOptions.self, defaultNodes: 3, nodeRange: 1...9
    ).noting(.raftLock)

    public init(options: VariantOptions, mutation: String?) throws(OptionError) {
        self.options = try RaftLockOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> Node {
        Raft(id: id, members: members, options: options.raft, machine: LockMachine(rules: options.rules))
    }

    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> Client {
        RaftLockClient(
            members: members, preferred: preferred, timeoutNanoseconds: timeoutNanoseconds,
            sessionMilliseconds: options.sessionMilliseconds)
    }

    /// A hold lasts as long as its lease, and its token fences off late writes.
    public var promise: LockPromise { LockPromise(exclusion: .withinLeases, order: .arrival, isFenced: true) }

    /// A minority of the servers may fail. Leases need clocks that run at about the same rate, and make clients a part
    /// of the algorithm.
    public func faultModel(nodes: Int) -> FaultModel {
        FaultModel(tolerated: (nodes - 1) / 2, clocks: .steady, replacesNodes: true, includesClients: true)
    }

    /// Each operation is a command of Raft: request, AppendEntries, response, reply; N−1 messages each way; all servers
    /// sync at the same time. So a pair of acquire and release without contention costs 8 delays and 2 sync delays. A
    /// client that waits has the lock 4 delays and a sync after the holder sent its release: the grant is pushed in
    /// place of the reply.
    public func costs(nodes: Int) -> [OperationCost] {
        LockService.kinds.map {
            OperationCost(
                kind: $0, messageDelays: nodes == 1 ? 2 : 4, messages: 2 * (nodes - 1), syncDelays: 1, syncs: nodes,
                disksBusy: nodes)
        }
    }

    /// The server's applied state; nil if it doesn't consider itself a member.
    public static func replicaState(of node: Node) -> ReplicaState? { node.replicaState }

    /// Frequent snapshots and short session timeouts.
    public static func rareOptions(seed: UInt64) -> VariantOptions {
        var random = SeededGenerator(seed: seed)
        var options: [(name: String, value: String)] = []
        if random.chance(0.5) { options.append(("snapshot-bytes", "4096")) }
        if random.chance(0.5) { options.append(("session-ms", "\(100 + random.below(400))")) }
        return VariantOptions(options)
    }

    /// Holds with a length. The rules about the end of a lease need holds that outlast it.
    public static func circumstances(for mutation: String?) -> Circumstances {
        switch RaftLockFault(named: mutation) {
        case .leaseFromRequest, .anyoneReleases, .noFence:
            Circumstances.overlongHolds.with("client-pause every 300ms for 100ms..900ms")
        case .countedTokens, .waitsOutliveSessions, .lastFirst, nil: .queuedLocks
        }
    }

    /// The properties of Raft and of the locks that a simulation checks after every step.
    public static var invariants: [InvariantCheck<Node>] { Node.invariants + [InvariantCheck(WaitsHaveSessions())] }
}

/// Every request that waits for a lock belongs to a session that hasn't ended.
struct WaitsHaveSessions: Invariant {
    typealias Node = Raft<LockMachine>

    let name = "waits have sessions"
    /// Each node's applied index at its last check.
    private var looked: [LogIndex] = []

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        while looked.count < nodes.count { looked.append(.zero) }
        let applied = nodes[changed].replica.lastApplied
        guard applied != looked[changed] else { return nil }
        looked[changed] = applied
        for claim in nodes[changed].replica.machine.table.claims where claim.state == .waiting {
            let session = SessionID(claim.request.connection.rawValue)
            if !nodes[changed].replica.machine.sessions.contains(session) {
                return "on node \(changed) request \(claim.arrival) waits in session \(session), which has ended"
            }
        }
        return nil
    }
}
