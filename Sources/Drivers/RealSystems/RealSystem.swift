import Deployments
import Locking
import LoopbackRuntime
import ProtocolKit
import Records

/// A service of a product that people run. The product starts and finds its servers, and the system adds the clients.
protocol RealSystem: SystemOptions {
    associatedtype ProvidedService: Service
    associatedtype Program: Product
    typealias Client = (ProvidedService.Operation, Call<ProvidedService.Result>) -> Void

    static var descriptor: SystemDescriptor { get }
    /// The kinds of operation that its clients carry; by default all of the service's.
    static var operationKinds: [String] { get }
    static var defaultMix: String { get }
    /// The options with which its clients ask for a promise that a system file names; by default none.
    static func options(asking promise: String) -> VariantOptions

    var product: Program { get }
    var promise: ProvidedService.Promise { get }
    /// The number of members to start if the user names none.
    var usualMembers: Int { get }

    func makeClients(_ seats: [Seat], of servers: Program.Servers, _ settings: DriverSettings) -> [Client]
    /// The operation of ``ProbingDriver``; nil if no request can overtake a lost one.
    func probe(of servers: Program.Servers) -> ProvidedService.Operation?
    /// The connections of all of a trial's clients.
    func connections(of plan: PlannedTrial) -> Int
    /// Why a trial can't be run, beyond the reasons that all real systems share.
    func ownObjection(to plan: PlannedTrial) -> String?
}

extension RealSystem {
    static var operationKinds: [String] { ProvidedService.kinds }
    static var defaultMix: String { ProvidedService.defaultMix }
    var usualMembers: Int { Self.descriptor.defaultNodes }

    static func options(asking promise: String) -> VariantOptions { VariantOptions() }
    func probe(of servers: Program.Servers) -> ProvidedService.Operation? { nil }
    func connections(of plan: PlannedTrial) -> Int { plan.clients }
    func ownObjection(to plan: PlannedTrial) -> String? { nil }

    /// The system as plans, trials, `clean` and `doctor` use it.
    var configured: any ConfiguredSystem & SlowableSystem & SweepableSystem { ConfiguredProduct(system: self) }

    func makeDriver(_ settings: DriverSettings) -> ClientDriver<ProvidedService.Operation, ProvidedService.Result> {
        guard let servers = settings.access as? Program.Servers else {
            preconditionFailure("the system's own deployment has made the settings")
        }
        return ClientDriver(settings, probe: probe(of: servers)) { makeClients($0, of: servers, settings) }
    }
}

extension RealSystem where ProvidedService == LockService {
    static var operationKinds: [String] { ["acquire", "release"] }
    static var defaultMix: String { "acquire=1,release=1" }
}

/// The member that a client asks first.
enum Contact: String, CaseIterable, Sendable {
    case all
    case leader

    init(_ options: inout OptionReader) {
        self = options.choice(
            "contact", default: .all, "whether clients are spread over all members, or begin with the leader")
    }

    func first(for client: Int, _ settings: DriverSettings) -> Int {
        self == .all ? client : Int(settings.preferred.rawValue)
    }
}
