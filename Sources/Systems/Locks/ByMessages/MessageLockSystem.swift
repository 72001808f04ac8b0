import ProtocolKit

/// A system that runs a message-passing lock. Each client talks to one node.
public protocol MessageLockSystem: ClusterSystem
where Node == LockMember<Algorithm>, Client == LockClient<Node>, ProvidedService == LockService {
    /// The algorithm that the nodes run.
    associatedtype Algorithm: MutualExclusion

    /// The order in which nodes enter the critical section.
    var order: LockPromise.Order { get }
}

extension MessageLockSystem {
    /// The default range of cluster sizes. A runtime supports up to 64 nodes.
    public static var nodeRange: ClosedRange<Int> { 2...64 }

    /// These locks guard no resource, so there is no fenced write.
    public static var operationKinds: [String] { ["acquire", "release"] }
    /// Every grant is released.
    public static var defaultMix: String { "acquire=1,release=1" }
    /// No order is guaranteed by default.
    public var order: LockPromise.Order { .any }

    /// A client holds a lock until it releases it, or until its lease or its connection ends. Tokens are logical times.
    public var promise: LockPromise { LockPromise(exclusion: .whileConnected, order: order, isFenced: true) }

    /// No node may crash. The links are made reliable by the nodes themselves.
    public func faultModel(nodes: Int) -> FaultModel { FaultModel(tolerated: 0, clocks: .steady, restarts: false) }

    /// Clients are spread over the nodes.
    public static func seat(ofClient number: Int, nodes: Int) -> NodeID? { NodeID(UInt32(number % nodes)) }

    /// A client of one node.
    public func makeClient(
        number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64
    ) -> LockClient<Node> {
        LockClient(
            members: [preferred], preferred: preferred, timeoutNanoseconds: timeoutNanoseconds,
            losesLocksWithConnection: true)
    }

    /// Holds with a length and queues, which show every planted fault.
    public static func circumstances(for mutation: String?) -> Circumstances { .queuedLocks }

    /// The properties that a simulation checks after every step.
    public static var invariants: [InvariantCheck<Node>] { [InvariantCheck(OneInside<Algorithm>())] }

    /// The costs of an entry and its release, if another node was in the critical section last and none wants to enter.
    /// Nothing is written to a disk.
    ///
    /// - Parameters:
    ///   - delays: sequential message delays between nodes, from the request to the entry.
    ///   - request: messages between nodes caused by the request.
    ///   - release: messages between nodes caused by the release.
    public static func costs(delays: Int, request: Int, release: Int) -> [OperationCost] {
        [("acquire", delays, request), ("release", 0, release)].map { kind, delays, messages in
            OperationCost(
                kind: kind, messageDelays: 2 + delays, messages: messages, syncDelays: 0, syncs: 0, disksBusy: 0)
        }
    }
}

/// The options of a system that has only a pace and a planted fault.
struct FaultOption<Fault: PlantedFault>: SystemOptions {
    let pace: Pace
    let fault: Fault?

    init(_ options: inout OptionReader) { (pace, fault) = (options.pace(), options.plantedFault()) }
}

/// Mutual exclusion itself: no two nodes are in the critical section of one lock.
struct OneInside<Algorithm: MutualExclusion>: Invariant {
    let name = "mutual exclusion"

    mutating func check(_ nodes: NodeStates<LockMember<Algorithm>>, changed: Int) -> String? {
        for lock in nodes[changed].entered {
            for other in nodes.indices where other != changed && nodes.isUp(other) && nodes[other].isInside(lock) {
                return "node \(changed) entered the critical section of \(lock) while node \(other) was inside"
            }
        }
        return nil
    }
}
