import InputFiles
import LoopbackRuntime
import ProtocolKit
import Records
import Verification

/// A system that other people wrote: a service, a driver for it, and perhaps a deployment. It isn't simulated.
public protocol OutsideSystem: Sendable {
    /// The operations, their load and their judge.
    associatedtype ProvidedService: Service
    /// The driver, which carries the operations to the servers.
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
    /// The schemes of its addresses under `--connect`, such as `etcd`. It also takes `host:port`.
    static var schemes: [String] { get }

    /// The system with a user's choice of options.
    init(options: VariantOptions) throws(OptionError)

    /// The guarantee that the history is checked against.
    var promise: ProvidedService.Promise { get }

    /// Whether one of this many members at a time leads, and the deployment can say which.
    func hasLeader(among members: Int) -> Bool

    /// The number of members to start if the user names none.
    var usualMembers: Int { get }

    /// Why a trial can't be run, in words that follow the system's name; nil if it can.
    func objection(to plan: PlannedTrial) -> String?

    /// A note for the user before its servers are started, such as of a long wait; nil for none.
    var startNote: String? { get }

    /// Throws if the programs that ``deploy(_:)`` starts for this trial are missing.
    func checkPrograms(for plan: PlannedTrial) throws

    /// Creates the driver, on its loop.
    func makeDriver(_ settings: DriverSettings) throws -> SystemDriver

    /// Starts servers for a trial without `--connect`, and waits until they are ready.
    func deploy(_ request: DeploymentRequest) throws -> any Deployment

    /// Checks the servers under `--connect`, and prepares them for the load.
    func connect(_ request: DeploymentRequest) throws -> any Deployment
}

extension OutsideSystem {
    /// All of the service's kinds.
    public static var operationKinds: [String] { ProvidedService.kinds }
    /// The service's default mix.
    public static var defaultMix: String { ProvidedService.defaultMix }
    /// By default the servers must run already.
    public static var durabilities: [Durability] { [] }
    /// By default it takes only `host:port`.
    public static var schemes: [String] { [] }
    /// By default no member leads.
    public func hasLeader(among members: Int) -> Bool { false }
    /// The descriptor's default.
    public var usualMembers: Int { Self.descriptor.defaultNodes }
    /// None.
    public func objection(to plan: PlannedTrial) -> String? { nil }
    /// None.
    public var startNote: String? { nil }
    /// Does nothing.
    public func checkPrograms(for plan: PlannedTrial) throws {}

    /// By default only the servers' addresses are known.
    public func connect(_ request: DeploymentRequest) throws -> any Deployment { try AddressedServers(request) }

    /// By default there is nothing to start.
    public func deploy(_ request: DeploymentRequest) throws -> any Deployment {
        throw ScenarioError("\(Self.descriptor.name) can't be run by this build", at: .builtIn)
    }
}
