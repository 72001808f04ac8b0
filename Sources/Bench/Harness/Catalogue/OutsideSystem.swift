import LoopbackRuntime
import ProtocolKit
import Verification

/// A system that other people wrote: a service, a driver for it, and perhaps a deployment. It isn't simulated.
public protocol OutsideSystem: Sendable {
    /// The operations, their load and their judge.
    associatedtype ProvidedService: Service
    /// What carries the operations to the servers.
    associatedtype SystemDriver: Driver
    where SystemDriver.Operation == ProvidedService.Operation, SystemDriver.Result == ProvidedService.Result

    /// Name, source and options, as `coordbench list` shows them.
    static var descriptor: SystemDescriptor { get }
    /// The kinds of operation of the service that the driver carries.
    static var operationKinds: [String] { get }
    /// The default mix of operations, as text for `OperationMix`.
    static var defaultMix: String { get }
    /// The durabilities with which ``deploy(_:)`` starts servers, the default first. Without any it needs `--connect`.
    static var durabilities: [Durability] { get }
    /// Whether one member at a time leads, and the deployment can say which.
    static var hasLeader: Bool { get }

    /// The system with a user's choice of options.
    init(options: VariantOptions) throws(OptionError)

    /// The guarantee that the history is checked against.
    var promise: ProvidedService.Promise { get }

    /// Creates the driver, on its loop.
    func makeDriver(_ settings: DriverSettings) throws -> SystemDriver

    /// Starts servers for a trial without `--connect`, and waits until they are ready.
    func deploy(_ request: DeploymentRequest) throws -> any Deployment
}

extension OutsideSystem {
    /// All of the service's kinds.
    public static var operationKinds: [String] { ProvidedService.kinds }
    /// The service's default mix.
    public static var defaultMix: String { ProvidedService.defaultMix }
    /// By default the servers must run already.
    public static var durabilities: [Durability] { [] }
    /// By default no member leads.
    public static var hasLeader: Bool { false }

    /// By default there is nothing to start.
    public func deploy(_ request: DeploymentRequest) throws -> any Deployment {
        throw CatalogueError.cannotRun(Self.descriptor.name)
    }
}

extension SystemCatalogue {
    /// Adds a system that other people wrote.
    public mutating func add<System: OutsideSystem>(_ system: System.Type) {
        var client = LoadEntry(
            System.ProvidedService.self, kinds: system.operationKinds, defaultMix: system.defaultMix,
            promise: { options throws(OptionError) in try System(options: options).promise },
            driver: { try System(options: $0).makeDriver($1) },
            deploy: { $1.plan.connect.isEmpty ? try System(options: $0).deploy($1) : try AddressedServers($1) })
        client.roles = { ClusterRoles(fixed: Array(repeating: [], count: $1), hasLeader: System.hasLeader) }
        client.durabilities = system.durabilities
        add(
            CatalogueEntry(
                system.descriptor, subject: system.durabilities.isEmpty ? .external : .cluster, client: client))
    }
}
