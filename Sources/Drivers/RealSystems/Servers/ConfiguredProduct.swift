import Watching
import Deployments
import Health
import LoopbackRuntime
import ProtocolKit
import Ranks
import Records

/// Gives a ``RealSystem`` all that the harness asks of it, from what its product knows.
struct ConfiguredProduct<System: RealSystem>: ConfiguredSystem {
    private typealias Program = System.Program

    let system: System

    private var product: Program { system.product }

    var judging: Judging { Judging(System.ProvidedService.Judge.self, system.promise) }
    var usualMembers: Int { system.usualMembers }
    var startNote: String? { product.startNote }

    func hasLeader(among members: Int) -> Bool { product.hasLeader(among: members) }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func checkPrograms(for plan: PlannedTrial) throws {
        try product.requireLibraries()
        if plan.hasSlowSyncs { try SyncBrake.requireKernel() }
        // A rank looks for the program when it is to start a member.
        if plan.ranks == nil { _ = try product.program(for: plan) }
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func objection(to plan: PlannedTrial) -> String? {
        if let shared = plan.objectionOfRealServers(stopsClients: false) { return shared }
        // The relay tells members from clients by their ports.
        if plan.surroundings.hasSlowLinks, plan.nodes > 1, !product.ports.contains(.clients) {
            return "its links can be made slow only with one server"
        }
        let writesValues = System.ProvidedService.writesValues
        if plan.connect.isEmpty, writesValues, plan.valueBytes.upperBound > Program.largestValueBytes {
            return "its servers take values of at most \(Program.largestValueBytes) bytes"
        }
        return system.ownObjection(to: plan)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func deploy(_ request: DeploymentRequest) throws -> any Deployment {
        try RealDeployment(starting: product, request)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func connect(_ request: DeploymentRequest) throws -> any Deployment {
        if request.plan.isDrill, !request.allowsEviction {
            let count = request.plan.connect.count
            try inspector(request).admitDrill(areLinked: count == 1 || product.hasLinks(among: count))
        }
        return try RealDeployment(connecting: product, request, demand(of:))
    }

    private func demand(of plan: PlannedTrial) -> Demand {
        let kinds = plan.workload.mix.kinds
        let service: Demand.Service =
            if System.ProvidedService.self == WatchService.self {
                .watches
            } else if kinds.contains("acquire") {
                .locks
            } else {
                System.ProvidedService.kinds.contains("put") ? .store : .other
            }
        return Demand(service: service, connections: system.connections(of: plan), plan: plan)
    }
}

extension ConfiguredProduct: SlowableSystem {
    var countsElections: Bool { Program.numbersElections }

    func hasLinks(among members: Int) -> Bool { product.hasLinks(among: members) }

    func advice(onElection milliseconds: Int) -> (product: String, text: String)? {
        Program.advice(onElection: milliseconds).map { (Program.name, $0) }
    }
}

extension ConfiguredProduct: SpreadSystem {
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
}

extension ConfiguredProduct: SweepableSystem {
    var name: String { System.descriptor.name }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func footprint(of plan: PlannedTrial) -> Footprint { product.footprint(of: demand(of: plan)) }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func sweeper(_ request: DeploymentRequest) throws -> any Sweeper {
        ProductSweeper(
            servers: try product.servers(at: try request.servers(), request),
            control: try Control(names: request.plan.connect, progress: request.makeRemovalProgress()) { false })
    }
}

extension ConfiguredProduct: InspectableSystem {
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func inspector(_ request: DeploymentRequest) throws -> any Inspector {
        let servers = try product.servers(at: try request.servers(), request)
        return product.inspector(of: servers, try Survey(of: servers.endpoints, request))
    }
}

extension PlannedTrial {
    /// Why no servers but coordbench's own can run the trial; nil if others can.
    ///
    /// - Parameter stopsClients: whether any client can be paused or killed. Otherwise only a holder can be paused: it
    ///   sends nothing during its hold, so that a late release is a pause.
    func objectionOfRealServers(stopsClients: Bool) -> String? {
        for timed in faults {
            switch timed.form {
            case .clockJump, .clockSkew: return "its clock can't be moved"
            case .syncError, .diskFull, .diskFree: return "its disk can be made slow, but not be made to fail"
            case .client(_, let fault) where stopsClients || (timed.namesHolder && [.pause, .resume].contains(fault)):
                break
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
