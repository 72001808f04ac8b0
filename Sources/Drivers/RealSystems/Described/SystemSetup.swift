import LoopbackRuntime
import ProtocolKit
import Records
import SystemFiles

/// A system file with a user's choice of its options.
struct SystemSetup: Sendable {
    let file: SystemFile
    /// The values of the options, by their variables.
    let options: [String: String]
    /// Nil if the driver's promise holds.
    let promise: String?
    /// The system whose driver the file names.
    let lender: (any RealSystem)?

    init(_ file: SystemFile, _ chosen: VariantOptions, lender: (any RealSystem)?) {
        (self.file, self.lender, promise) = (file, lender, chosen[SystemFile.promiseOption] ?? file.promise)
        options = file.variables(choosing: chosen)
    }

    var hasAdapters: Bool { if case .adapter = file.client { true } else { false } }

    /// How many clients, from the first on, have adapters of their own. A fault can then strike a client's library.
    func clientsWithAdapters(in plan: PlannedTrial) -> Int {
        guard hasAdapters else { return 0 }
        if plan.strikesClients { return plan.clients }
        guard file.service == .lock else { return 0 }
        return (0..<plan.clients).last(where: plan.strands).map { $0 + 1 } ?? 0
    }

    /// The further adapters that hold only abandoned locks; nil if there are none.
    func shiftsOfHolders(in plan: PlannedTrial) -> HolderShifts? {
        hasAdapters && (file.hasLeases || plan.cutsClients) && plan.abandonsLocks ? HolderShifts(plan) : nil
    }

    var isMaelstrom: Bool { if case .maelstrom = file.client { true } else { false } }

    var http: HTTPInterface? { if case .http(let interface) = file.client { interface } else { nil } }

    /// The requests that its client has.
    var verbs: [SystemFile.Verb] {
        switch file.client {
        case .http(let interface): Array(interface.requests.keys)
        case .adapter(_, let verbs): verbs
        case .maelstrom: [.get, .put, .cas]
        case .driver: []
        }
    }

    /// Whether a release needs the token of its grant.
    var releasesByToken: Bool {
        http?.requests[.release].map {
            [$0.path, $0.headers, $0.body].contains { $0?.variables.contains("TOKEN") == true }
        } ?? false
    }

    /// The variables that describe one node.
    ///
    /// - Parameter isForPeers: whether the addresses are those that other nodes dial, and not those that it binds.
    func variables(of node: Int, in layout: Layout, isForPeers: Bool = false) -> [String: String] {
        let (ports, peerHost) = (layout.ports[node], layout.peerHost(node))
        let host = isForPeers ? peerHost : layout.hosts[node]
        var all = ["ID": "\(node)", "NUMBER": "\(node + 1)"]
        guard !isMaelstrom else { return all }
        all.merge([
            "HOST": host, "PORT": "\(ports[0])", "ADDRESS": "\(host):\(ports[0])", "PEER_HOST": peerHost,
            "PEER_PORT": "\(ports[1])", "PEER_ADDRESS": "\(host):\(ports[1])",
            "PEER_ADVERTISED": "\(peerHost):\(ports[1])",
        ]) { $1 }
        for (port, number) in zip(file.ports, ports.dropFirst(2)) {
            all[SystemFile.variable(of: port.name) + "_PORT"] = "\(number)"
        }
        return all
    }

    /// The variables of the commands of a node that coordbench starts.
    func environment(of node: Int, in layout: Layout) -> [String: String] {
        var all = options.merging(variables(of: node, in: layout)) { $1 }
        all["NODES"] = "\(layout.members.count)"
        if !file.durabilities.isEmpty { all["DURABILITY"] = layout.durability.rawValue }
        guard !isMaelstrom else { return all }
        let format = file.peerFormat ?? TextTemplate(parts: [.variable("PEER_ADDRESS")])
        let peers = layout.members.map { format.filled(with: variables(of: $0, in: layout, isForPeers: true)) }
        all["PEERS"] = peers.joined(separator: ",")
        // A released file may have an option of one of these names.
        all.merge([
            "PEER_LINES": peers.joined(separator: "\n"),
            "HOSTS": layout.members.map(layout.peerHost).joined(separator: ","),
        ]) { own, _ in own }
        all["OTHER_PEERS"] = layout.members.filter { $0 != node }.map { peers[$0] }.joined(separator: ",")
        // A node may pass requests on to these, and a partition must cut that too.
        all["ADDRESSES"] = layout.members.map { "\(layout.peerHost($0)):\(layout.ports[$0][0])" }.joined(separator: ",")
        return all
    }

    /// The variables of a client of one node.
    func environment(ofClientOf node: Int, among endpoints: [Endpoint]) -> [String: String] {
        let addresses = endpoints.map {
            $0.host.contains(":") || $0.host.contains("/") ? "\($0.address)" : "\($0.host):\($0.address.port)"
        }
        return options.merging([
            "ID": "\(node)", "NUMBER": "\(node + 1)", "NODES": "\(endpoints.count)", "ADDRESS": addresses[node],
            "HOST": endpoints[node].host, "PORT": "\(endpoints[node].address.port)",
            "ADDRESSES": addresses.joined(separator: ","),
        ]) { $1 }
    }
}
