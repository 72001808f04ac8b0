import ProtocolKit

/// A lock by messages as a system. Each client speaks to one node.
public protocol MessageLockSystem: ClusterSystem
where Node == LockMember<Algorithm>, Client == LockClient<Node>, ProvidedService == LockService {
    /// The algorithm that the nodes run.
    associatedtype Algorithm: MutualExclusion

    /// In which order nodes enter.
    var order: LockPromise.Order { get }
}

extension MessageLockSystem {
    /// The usual numbers of nodes. A runtime has connections for 64.
    static var nodeRange: ClosedRange<Int> { 2...64 }

    /// No resource is behind these locks.
    public static var operationKinds: [String] { ["acquire", "release"] }
    /// Every grant is released.
    public static var defaultMix: String { "acquire=1,release=1" }
    /// None, unless the algorithm has one.
    public var order: LockPromise.Order { .any }

    /// A client's lock is its own until it is released, or until its lease or its connection ends. Tokens are logical
    /// times.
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

    /// The properties that a simulation checks after every step.
    public static var invariants: [InvariantCheck<Node>] { [InvariantCheck(OneInside<Algorithm>())] }

    /// The costs of an entry and its release, if another node was in the critical section last and none wants to enter.
    /// Nothing is written to a disk.
    ///
    /// - Parameters:
    ///   - delays: message delays between nodes, one after the other, from the request to the entry.
    ///   - request: messages between nodes because of the request.
    ///   - release: messages between nodes because of the release.
    static func costs(delays: Int, request: Int, release: Int) -> [OperationCost] {
        [("acquire", delays, request), ("release", 0, release)].map { kind, delays, messages in
            OperationCost(
                kind: kind, messageDelays: 2 + delays, messages: messages, syncDelays: 0, syncs: 0, disksBusy: 0)
        }
    }
}

/// A planted fault, and no other option.
struct FaultOption<Fault: PlantedFault>: SystemOptions {
    let fault: Fault?

    init(_ options: inout OptionReader) { fault = options.plantedFault() }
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
