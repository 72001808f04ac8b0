import Harness
import Locking
import LoopbackRuntime
import ProtocolKit
import Ranks
import Records

/// A service of a product that people run. The product starts and finds its servers, and the system adds the clients.
protocol RealSystem: OutsideSystem, AddressedSystem, SlowableSystem, SpreadSystem, SweepableSystem, InspectableSystem,
    SystemOptions
where SystemDriver == ClientDriver<ProvidedService.Operation, ProvidedService.Result> {
    associatedtype Program: Product
    typealias Client = (ProvidedService.Operation, Call<ProvidedService.Result>) -> Void

    var product: Program { get }

    func makeClients(_ seats: [Seat], of servers: Program.Servers, _ settings: DriverSettings) -> [Client]
    /// The operation of ``ProbingDriver``; nil if no request can overtake a lost one.
    func probe(of servers: Program.Servers) -> ProvidedService.Operation?
    /// The connections of all of a trial's clients.
    func connections(of plan: PlannedTrial) -> Int
    /// Why a trial can't be run, beyond the reasons that all real systems share.
    func ownObjection(to plan: PlannedTrial) -> String?
}

extension RealSystem {
    static var schemes: [String] { Program.schemes }
    static var addressRules: AddressRules { Program.addressRules }
    static var durabilities: [Durability] { Program.durabilities }

    init(options: VariantOptions) throws(OptionError) { try self.init(options, for: Self.descriptor) }

    func hasLeader(among members: Int) -> Bool { product.hasLeader(among: members) }

    var countsElections: Bool { Program.numbersElections }

    func hasLinks(among members: Int) -> Bool { product.hasLinks(among: members) }

    func advice(onElection milliseconds: Int) -> (product: String, text: String)? {
        Program.advice(onElection: milliseconds).map { (Program.name, $0) }
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func checkPrograms(for plan: PlannedTrial) throws {
        try product.requireLibraries()
        if plan.hasSlowSyncs { try SyncBrake.requireKernel() }
        // A rank looks for the program when it is to start a member.
        if plan.ranks == nil { _ = try product.program(for: plan) }
    }

    var startNote: String? { product.startNote }

    func probe(of servers: Program.Servers) -> ProvidedService.Operation? { nil }

    func ownObjection(to plan: PlannedTrial) -> String? { nil }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func objection(to plan: PlannedTrial) -> String? {
        if let shared = plan.objectionOfRealServers(pausesHolders: true) { return shared }
        // The relay tells members from clients by their ports.
        if plan.surroundings.hasSlowLinks, plan.nodes > 1, !product.ports.contains(.clients) {
            return "its links can be made slow only with one server"
        }
        if plan.connect.isEmpty, ProvidedService.writesValues, plan.valueBytes.upperBound > Program.largestValueBytes {
            return "its servers take values of at most \(Program.largestValueBytes) bytes"
        }
        return ownObjection(to: plan)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func deploy(_ request: DeploymentRequest) throws -> any Deployment {
        try RealDeployment(starting: product, request)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func connect(_ request: DeploymentRequest) throws -> any Deployment {
        if request.plan.isDrill, !request.allowsEviction { try inspector(request).admitDrill() }
        return try RealDeployment(connecting: product, request, demand(of:))
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func objection(toRanksOf plan: PlannedTrial, isOpen: Bool) -> String? {
        if plan.hasCuts { return "links between its servers can be cut only in a run without MPI" }
        guard !isOpen, product.defence(among: plan.nodes) == .none else { return nil }
        return "its servers would let anyone on the network in; allow that with --open-servers"
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeMember(
        _ member: Int, _ request: DeploymentRequest, at host: String, tell: @escaping RankExchange.News
    ) throws -> any RankService {
        try RankMember(product, member, request, at: host, tell: tell)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func join(_ request: DeploymentRequest, invitation: String) throws -> any Deployment {
        try JoinedDeployment(product, request, invitation: invitation)
    }

    func makeDriver(_ settings: DriverSettings) -> ClientDriver<ProvidedService.Operation, ProvidedService.Result> {
        guard let servers = settings.access as? Program.Servers else {
            preconditionFailure("the system's own deployment has made the settings")
        }
        return ClientDriver(settings, probe: probe(of: servers)) { makeClients($0, of: servers, settings) }
    }
}

extension PlannedTrial {
    /// Why no servers but coordbench's own can run the trial; nil if others can.
    ///
    /// - Parameter pausesHolders: whether the clients send nothing during a hold, so that a late release is a pause.
    func objectionOfRealServers(pausesHolders: Bool) -> String? {
        for timed in faults where !pausesHolders || !(timed.pausesHolder || timed.resumesHolder) {
            switch timed.form {
            case .clockJump, .clockSkew: return "its clock can't be moved"
            case .syncError, .diskFull, .diskFree: return "its disk can be made slow, but not be made to fail"
            case .client: return "its clients can't be paused or killed"
            default: break
            }
        }
        if let lacking = [TrialSetting.regionMatrix, .diskBandwidth, .capacity].first(where: {
            ![nil, TrialSetting.usualText].contains($0.text(for: self))
        }) {
            return "only coordbench's own algorithms take \(lacking.name)"
        }
        return nil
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
