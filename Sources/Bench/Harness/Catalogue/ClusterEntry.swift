import LoadGeneration
import LoopbackRuntime
import Measurement
import Migration
import ProtocolKit
import Records
import Simulation
import Verification
import Workload

/// A system whose nodes exchange messages, as the harness uses it.
public struct ClusterEntry: Sendable {
    package let descriptor: SystemDescriptor
    /// The service and its clients, for servers that run already.
    package private(set) var load: LoadEntry
    package var service: ServiceFacts { load.service }
    /// The longest value that its nodes take; nil if there is no limit.
    let largestValueBytes: Int?
    /// The name of the clients' type without its generic arguments. Systems with equal clients take equal commands.
    package let clientName: String
    /// Whether the nodes take the service's own commands.
    package let takesServiceCommands: Bool
    /// Whether the nodes keep anything on disk.
    package let usesDisk: Bool
    /// Whether a link is made when its first message is sent.
    let linksOnDemand: Bool
    /// Whether its nodes send messages to each other.
    let hasPeerMessages: Bool
    /// The specified cost of each kind of operation for the given options and cluster size.
    package let costs: @Sendable (VariantOptions, Int) throws(OptionError) -> [OperationCost]
    /// The promise to clients with these options.
    package var promise: @Sendable (VariantOptions) throws(OptionError) -> any ServicePromise { load.promise }
    /// The failures tolerated with the given options and cluster size.
    package let faultModel: @Sendable (VariantOptions, Int) throws(OptionError) -> FaultModel
    /// Why nodes with these options can't serve a workload; nil if they can.
    let objection: @Sendable (VariantOptions, WorkloadOptions) throws(OptionError) -> String?
    /// Whether Redis servers can take its nodes' place.
    package var runsOnRedis: Bool { load.runsOnRedis }
    /// Each node's role for the given options and cluster size.
    let roles: @Sendable (VariantOptions, Int) throws(OptionError) -> [String?]
    /// The roles by which faults can name nodes.
    package var faultRoles: @Sendable (VariantOptions, Int) throws(OptionError) -> ClusterRoles { load.roles }
    /// Options that make rare paths common, drawn from a seed.
    package let rareOptions: @Sendable (UInt64) -> VariantOptions
    package let simulated: SimulatedSystem
    /// Checks options and the name of a planted fault.
    package let checkOptions: @Sendable (VariantOptions, String?) throws(OptionError) -> Void
    /// Checks that options are valid for a number of nodes.
    package let checkNodes: @Sendable (VariantOptions, Int) throws(OptionError) -> Void
    /// Runs one node until its standard input ends; returns why it halted, nil when it was told to stop.
    package let runNode: @Sendable (NodeRequest) throws -> String?
    /// Starts a cluster whose nodes all run in this process. The nodes in `replaced` start as replacements.
    let startShared:
        @Sendable (VariantOptions, NodeConfiguration, _ dataFolder: String?, _ replaced: [Int]) throws
            -> any RunningCluster

    /// The most nodes on sockets, where each is a process or has its own loop.
    package static let mostNodesOnSockets = 256

    /// The entry of a system.
    @inlinable
    public init<System: ClusterSystem>(_ system: System.Type) { self.init(compiled: CompiledSystem(system)) }

    @usableFromInline
    package init(compiled: CompiledSystem) {
        func open(_ system: (some ClusterSystem).Type) -> ClusterEntry { ClusterEntry(system, compiled) }
        self = open(compiled.system)
    }

    private init<System: ClusterSystem>(_ system: System.Type, _ compiled: CompiledSystem) {
        descriptor = system.descriptor
        load = LoadEntry(
            System.ProvidedService.self, kinds: System.operationKinds, defaultMix: System.defaultMix,
            promise: { options throws(OptionError) in try System(options: options, mutation: nil).promise },
            compiled: compiled.load)
        (load.loadDefaults, load.speaksRedis, load.runsOnRedis) = (System.loadDefaults, true, System.runsOnRedis)
        largestValueBytes = System.ProvidedService.largestValueBytes
        clientName = String("\(System.Client.self)".prefix { $0 != "<" })
        takesServiceCommands = System.takesServiceCommands
        (usesDisk, linksOnDemand) = (System.usesDisk, System.linksOnDemand)
        hasPeerMessages = System.Node.Message.self != NoPeerMessage.self
        costs = { options, nodes throws(OptionError) in
            try System(options: options, mutation: nil).costs(nodes: nodes)
        }
        faultModel = { options, nodes throws(OptionError) in
            try System(options: options, mutation: nil).faultModel(nodes: nodes)
        }
        objection = { options, workload throws(OptionError) in
            try System(options: options, mutation: nil).objection(to: workload)
        }
        roles = { options, nodes throws(OptionError) in
            let system = try System(options: options, mutation: nil)
            return (0..<nodes).map { system.role(of: NodeID(UInt32($0)), nodes: nodes) }
        }
        load.roles = { options, nodes throws(OptionError) in
            ClusterRoles(of: try System(options: options, mutation: nil), nodes: nodes)
        }
        rareOptions = { System.rareOptions(seed: $0) }
        simulated = compiled.simulated
        checkOptions = { options, mutation throws(OptionError) in
            try System.descriptor.check(options, mutation: mutation)
            _ = try System(options: options, mutation: mutation)
        }
        checkNodes = { options, nodes throws(OptionError) in
            try System(options: options, mutation: nil).check(nodes: nodes)
        }
        runNode = { request in
            let system = try System(options: request.options, mutation: request.mutation)
            let model = system.faultModel(nodes: request.configuration.members.count)
            return try LostData.explained(System.descriptor.name, model) {
                try request.migrate(System.descriptor.name)
                return try NodeControl.serve(compiled.hosts(request.options, request.mutation)(request.configuration))
            }
        }
        startShared = { options, configuration, dataFolder, replaced in
            try SharedCluster(configuration, dataFolder, replaced, makeHost: compiled.hosts(options, nil))
        }
    }

    /// Runs a whole cluster until a stop is requested.
    ///
    /// - Parameters:
    ///   - announce: called with the nodes once they serve.
    ///   - warn: called with the reason whenever a node exits, and when a node's folder was migrated.
    /// - Throws: any error that keeps the cluster from starting, and `RuntimeError.allNodesEnded` once no node is left.
    package func serve(
        _ request: ServeRequest, _ interruption: Interruption, announce: ([ServedNode]) -> Void,
        warn: (String) -> Void
    ) throws {
        try checkReplacement(of: request.replaced, nodes: request.nodes, request.options, flag: "--replace")
        do {
            let model = try faultModel(request.options, request.nodes)
            let cluster = try LostData.explained(descriptor.name, model) {
                try start(request, interruption, note: warn)
            }
            defer { cluster.stop() }
            try serve(cluster, interruption, announce, warn)
        } catch {
            // A requested stop isn't a failure.
            guard interruption.isRequested else { throw error }
        }
    }

    private func serve(
        _ cluster: any RunningCluster, _ interruption: Interruption, _ announce: ([ServedNode]) -> Void,
        _ warn: (String) -> Void
    ) throws {
        let leader = try cluster.waitUntilReady(isCancelled: { interruption.isRequested })
        announce(
            cluster.addresses.map {
                ServedNode(id: $0.id, clientAddress: $0.client.description, isLeader: $0.id == leader)
            })
        var ended: [String] = []
        try interruption.wait {
            let incidents = cluster.incidents()
            let ends = incidents.compactMap { incident in incident.end.map { "node \(incident.node): \($0)" } }
            for end in ends where !ended.contains(end) { warn(end) }
            ended = ends
            guard ended.count < cluster.addresses.count else {
                throw RuntimeError.allNodesEnded(reasons: ended.joined(separator: "; "))
            }
        }
    }

    /// Starts the cluster from the state in its folder.
    private func start(
        _ request: ServeRequest, _ interruption: Interruption, note: (String) -> Void
    ) throws -> any RunningCluster {
        try checkOpenFiles(of: request)
        guard request.durability != .memory else {
            if (try? ClusterRecord.read(folder: request.dataFolder)) != nil {
                note("with durability memory, the data in \(request.dataFolder) is neither read nor changed")
            }
            return try start(request, interruption, number: MonotonicClock.wall())
        }
        let migration = ClusterMigration(
            folder: request.dataFolder, variant: Variant(system: descriptor.name, options: request.options),
            nodes: request.nodes, replaced: request.replaced)
        var record =
            try migration.run(note: note)
            ?? ClusterRecord.claim(
                folder: request.dataFolder, system: descriptor.name, nodes: request.nodes, replaced: request.replaced)
        let cluster = try start(request, interruption, number: record.number)
        record.hasRun = true
        do {
            try record.write(folder: request.dataFolder)
        } catch {
            cluster.stop()
            throw error
        }
        return cluster
    }

    private func start(
        _ request: ServeRequest, _ interruption: Interruption, number: UInt64
    ) throws -> any RunningCluster {
        let variant = Variant(system: descriptor.name, options: request.options)
        var launch = NodeLaunch(
            executable: request.executable, system: variant.description, nodes: request.nodes,
            durability: request.durability, dataFolder: request.dataFolder, cluster: number, seed: 1)
        launch.host = request.host
        launch.clientPort = request.clientPort
        (launch.replaced, launch.secret) = (request.replaced, request.secret)
        // Clients that follow no redirection know only the first port.
        launch.favoursFirstNode =
            try faultRoles(request.options, request.nodes).hasLeader && !request.replaced.contains(0)
        return try start(launch, request.options, request.isolation, interruption)
    }

    /// Starts a cluster whose nodes run in processes of their own, or all in this one.
    func start(
        _ launch: NodeLaunch, _ options: VariantOptions, _ isolation: PlannedTrial.Isolation,
        _ interruption: Interruption
    ) throws -> any RunningCluster {
        switch isolation {
        case .processes:
            var processes = launch.processes
            processes.isCancelled = { interruption.isRequested }
            return try ProcessCluster(count: launch.nodes, launch: processes)
        case .shared:
            var configuration = NodeConfiguration(
                id: NodeID(0), members: (0..<launch.nodes).map { NodeID(UInt32($0)) }, cluster: launch.cluster,
                durability: launch.durability, seed: launch.seed)
            configuration.clientAddress = SocketAddress(host: launch.host, port: launch.clientPort)
            (configuration.yieldsToFirstNode, configuration.secret) = (launch.favoursFirstNode, launch.secret)
            return try startShared(options, configuration, launch.dataFolder, launch.replaced)
        }
    }
}
