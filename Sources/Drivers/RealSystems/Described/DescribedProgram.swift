import SystemFiles
import Deployments
import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import Records

/// How the nodes of a system file are started and reached, for one deployment.
struct DescribedProgram: Deployable {
    let system: SystemSetup
    let request: DeploymentRequest
    let network: MessageNetwork?

    init(_ system: SystemSetup, _ request: DeploymentRequest) throws {
        (self.system, self.request) = (system, request)
        KnownSecrets.add(system.http?.secrets ?? [], of: "")
        let plan = request.plan
        network =
            system.isMaelstrom ? try MessageNetwork(nodes: plan.nodes, seed: plan.seed, isTraced: plan.isJudged) : nil
    }

    var title: String { system.file.name }
    var startNanoseconds: UInt64 { system.file.startNanoseconds }

    var statusNanoseconds: UInt64 {
        if case .command? = system.file.leader?.question { .seconds(3) } else { .milliseconds(500) }
    }

    var ports: [PortUse] {
        let further = system.lender?.announcesAddresses == true ? PortUse.announcing : .gossip
        return [.everyone, .gossip] + system.file.ports.map { $0.isForPeers ? further : .clients }
    }
    var adapters: Int {
        let plan = request.plan
        return system.hasAdapters
            ? plan.nodes + system.clientsWithAdapters(in: plan) + (system.shiftsOfHolders(in: plan)?.allAdapters ?? 0)
            : 0
    }
    var steps: StartSteps { system.file.steps }
    var portsOnHosts: [UInt16]? { system.file.portsOnHosts }

    var countsElections: Bool { system.countsElections }
    var watchesConnections: Bool { system.file.watchesConnections && CallFilter.obstacle == nil }

    func hasLeader(among members: Int) -> Bool { system.hasLeader(among: members) }

    func defence(among members: Int) -> Defence { .none }

    func requireLibraries() throws { try system.lender?.requireLibraries() }

    func program(for plan: PlannedTrial) throws -> String { system.file.start?.trimmed ?? "" }

    func launch(_ member: Int, in layout: Layout) throws -> Launch {
        Launch(commands: [layout.program], place: (system.file.folder, system.environment(of: member, in: layout)))
    }

    func settings(in layout: Layout) -> [String] { [] }

    func servers(in layout: Layout, for plan: PlannedTrial, tls: TLSContext?) throws -> DescribedServers {
        var endpoints = layout.endpoints(tls: try system.http?.tls.map(TLSContext.init))
        guard case .driver(_, let template) = system.file.client, let lender = system.lender else {
            // A certificate names the node's own address, and not the relay's.
            for node in endpoints.indices where endpoints[node].tls != nil { endpoints[node].host = Layout.host }
            return DescribedServers(self, endpoints, layout: layout)
        }
        let addresses = endpoints.indices.map { node in
            template?.filled(with: system.environment(ofClientOf: node, among: endpoints))
                ?? "\(endpoints[node].address)"
        }
        let lent = try lender.lend(at: addresses, request)
        lent.servers.setSpread(system.file.hasSeveralWriters == true)
        // On this machine, the nodes' usual port may be that of the user's own server.
        guard portsOnHosts == nil || lent.servers.endpoints.allSatisfy({ NamespaceNetwork.covers($0.address.host) })
        else {
            throw DeploymentError("with 'network: hosts', the client's address must name its node by $ADDRESS or $HOST")
        }
        return DescribedServers(self, endpoints, layout: layout, lent: lent)
    }

    func servers(at urls: [ServerURL], _ request: DeploymentRequest) throws -> DescribedServers {
        let url = try urls.common()
        KnownSecrets.add([url.password], of: url)
        let usual = system.http?.tls ?? [:]
        let endpoints = try urls.endpoints(
            usualPort: 80, securePort: 443, secureSchemes: ["https"], usual: usual.mapValues { $0 },
            wantsTLS: url.scheme == nil && system.http?.tls != nil)
        return DescribedServers(self, endpoints, url: url)
    }

    /// Nothing is known about the room on running servers, so they are treated as if they kept all in memory.
    func admit(_ demand: Demand?, to servers: DescribedServers, _ control: Control) throws {
        guard let demand, system.file.service != .lock else { return }
        guard system.file.service == .store, system.verbs.contains(.delete) else {
            let reason =
                switch system.file.service {
                case .store: "\(system.file.source) has no delete, so the load's keys would stay"
                case .bank:
                    "it moves money, up to whole balances, between the accounts 0 to \(max(1, demand.plan.workload.keyCount - 1))"
                default: "the keys of transactions are numbers, which may be in use and can't be removed"
                }
            throw TrialError.wouldDisturb(address: demand.plan.connect[0], reason: reason)
        }
        try demand.checkMemory()
    }
}

extension SystemSetup {
    func hasLeader(among members: Int) -> Bool {
        file.leader != nil || (members > 1 && (isMaelstrom || lender?.configured.hasLeader(among: members) == true))
    }

    var countsElections: Bool { file.leader.map { $0.term != nil } ?? lender?.configured.countsElections ?? false }
}

/// The servers of a built-in driver, on nodes that a system file starts.
struct LentServers: Sendable {
    let servers: any ServerGroup
    let admit: @Sendable (Control) throws -> Void
    /// Sends an operation of the driver's service through a new client. The call gets true for any answer.
    let perform: @Sendable (_ operation: any Sendable, Seat, Call<Bool>) -> Void
}

extension RealSystem {
    static var programName: String { Program.name }
    var showsAnyLeader: Bool { Program.showsAnyLeader }

    /// Whether the product's members tell each other the addresses that they bind.
    var announcesAddresses: Bool { product.ports.contains(.announcing) }

    func requireLibraries() throws { try product.requireLibraries() }

    /// The driver takes the nodes for running servers, since it knows nothing of how they were started.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func lend(at addresses: [String], _ request: DeploymentRequest) throws -> LentServers {
        let urls = try addresses.flatMap { address in
            let scheme = AddressText.scheme(of: address).name
            return try (ServerURL.isOwn(scheme) ? Program.addressRules : .usual).read(address)
        }
        let servers = try product.servers(at: urls, request.connecting(to: try urls.map { try $0.stored() }))
        return LentServers(servers: servers) {
            try product.admit(nil, to: servers, $0)
        } perform: { operation, seat, call in
            guard let operation = operation as? ProvidedService.Operation else {
                preconditionFailure("the driver was chosen by the file's service")
            }
            var settings = DriverSettings(loop: seat.hub.loop, addresses: servers.endpoints.map(\.address))
            // A client that tries until its timeout would hold up each look at a node that lacks the key.
            settings.timeoutNanoseconds = .milliseconds(300)
            settings.keyPrefix = request.plan.workload.keyPrefix
            makeClients([seat], of: servers, settings)[0](operation, Call(passingSuccessTo: call))
        }
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func lendDriver(_ settings: DriverSettings) -> AnyObject { makeDriver(settings) }
}
