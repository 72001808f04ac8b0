import ProtocolKit

/// The options of a policy and of its servers.
private struct BalancerOptions<Policy: BalancingPolicy>: SystemOptions {
    let policy: Policy
    let pool: PoolOptions

    init(_ options: inout OptionReader) {
        policy = Policy(&options)
        pool = PoolOptions(&options)
    }
}

/// The catalogue entry of a balancing policy. The nodes are the servers, and each client is a balancer of its own.
public struct BalancerSystem<Policy: BalancingPolicy>: ClusterSystem {
    /// A server.
    public typealias Node = WorkServer
    /// A balancer.
    public typealias Client = Balancer<Policy>
    public typealias ProvidedService = WorkService

    private let options: BalancerOptions<Policy>

    public static var descriptor: SystemDescriptor {
        SystemDescriptor(
            name: Policy.name, family: .placement, summary: Policy.summary, source: Policy.source,
            options: BalancerOptions<Policy>.self, defaultNodes: 8, nodeRange: 1...1_000
        ).noting(SystemNotes.balancer.adding(notesOf: Policy.self))
    }

    public init(options: VariantOptions, mutation: String? = nil) throws(OptionError) {
        self.options = try BalancerOptions(options, mutation: mutation, for: Self.descriptor)
    }

    public func makeNode(_ id: NodeID, members: [NodeID]) -> WorkServer {
        WorkServer(id: id, servers: members.count, options: options.pool)
    }

    /// Creates a balancer that hasn't started yet.
    public func makeClient(number: Int, members: [NodeID], preferred: NodeID, timeoutNanoseconds: UInt64) -> Client {
        Balancer(options.policy, servers: members.count, options: options.pool, timeoutNanoseconds: timeoutNanoseconds)
    }

    /// Each answer is that of its request.
    public var promise: WorkPromise { WorkPromise() }
    /// The servers have no links.
    public static var linksOnDemand: Bool { true }
    /// The servers have no state.
    public static var usesDisk: Bool { false }

    /// A request takes the command, its acceptance and the notice of its end; each probe takes two more messages.
    ///
    /// There is no cost to state for a service time other than 0, since the path then includes a timer.
    public func costs(nodes: Int) -> [OperationCost] {
        guard options.pool.meanNanoseconds == 0 else { return [] }
        var (policy, pool) = (options.policy, ServerPool(weights: Array(repeating: 1, count: nodes)))
        let probes = policy.probes(in: &pool).count
        return [
            OperationCost(
                kind: "request", messageDelays: 2, messages: 0, clientMessages: 3 + 2 * probes, syncDelays: 0, syncs: 0)
        ]
    }

    /// One server is enough, and any server can be replaced.
    public func faultModel(nodes: Int) -> FaultModel { FaultModel(tolerated: nodes - 1, replacesNodes: true) }

    /// All servers are members at first. One that leaves finishes its requests, and takes no new ones.
    public func roster(nodes: Int) -> Roster? {
        var roster = Roster(members: 0..<nodes, of: nodes, fewest: 1)
        roster.degrades = true
        if options.pool.meanNanoseconds > 0 {
            let workers = (0..<nodes).reduce(0) { $0 + options.pool.workers(of: $1) }
            roster.capacityPerSecond = Double(workers) * 1e9 / Double(options.pool.meanNanoseconds)
        }
        return roster
    }

    public static func circumstances(for mutation: String?) -> Circumstances {
        switch BalancerFault(named: mutation) {
        case .reuseTag:
            ["nodes 2", "options service-us=500", "timeout 20ms", "think 1ms", "pause every 50ms for 10ms..40ms"]
        default: []
        }
    }

    /// The property that is checked after every step.
    public static var invariants: [InvariantCheck<WorkServer>] { [InvariantCheck(WorkConservation())] }
}
