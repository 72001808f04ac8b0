import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import UserText

extension ManagedCluster {
    /// Nil for a node without a port, and for a product, whose processes are known.
    func witness(of member: Int) -> PortWitness? {
        isUsersOwn && network == nil
            ? PortWitness(SocketAddress(host: layout.hosts[member], port: layout.ports[member][0])) : nil
    }

    private static let strangeServer = "so its server is no process of the start command"

    /// Kills a member as a fault, and throws unless that has silenced it.
    func crash(_ member: Int) throws {
        // The kill would hide that.
        if incidents().contains(where: { $0.node == member }) {
            throw DeploymentError("node \(member) had ended by itself")
        }
        kill(member)
        power?.gate.update { $0.noteDeath(of: member) }
        guard hosts == nil, witness(of: member)?.isOpen == true else { return }
        throw DeploymentError("the port of node \(member) stayed open, \(Self.strangeServer)")
    }

    /// Treats a member that has ended as killed, because a user's command was meant to stop it.
    func acceptEnd(of member: Int) {
        guard incidents().contains(where: { $0.node == member }) else { return }
        kill(member)
        power?.gate.update { $0.noteDeath(of: member) }
    }

    /// Pauses a member, and throws unless that has silenced it.
    private func pause(_ member: Int) throws {
        let isStopped = send(SIGSTOP, to: member)
        let processes = members.with { $0[member].groups.flatMap(\.processes) }
        guard !isStopped || (hosts == nil && witness(of: member)?.isServed(besides: processes) == true) else { return }
        send(SIGCONT, to: member)
        guard isStopped else { throw DeploymentError("a process of node \(member) belongs to another user") }
        throw DeploymentError("no paused process had the port of node \(member), \(Self.strangeServer)")
    }

    func takesConnections(_ member: Int) -> Bool {
        network?.isReady(member)
            ?? PortWitness(SocketAddress(host: layout.hosts[member], port: layout.ports[member][0])).isOpen
    }

    func isClosed(_ member: Int) -> Bool {
        members.with { $0[member].groups.contains { $0.status == nil } } && witness(of: member)?.isOpen == false
    }

    /// Kills a member, and leaves it the files of its first start.
    private func wipe(_ member: Int) throws {
        try crash(member)
        guard let launch = members.with({ $0[member].launch }) else { return }
        power?.endLedger(of: member)
        FileTree.remove("\(folder)/\(member)")
        try install(launch, of: member)
    }

    func apply(_ fault: Fault) throws {
        let numbers = { (nodes: [NodeID]) in nodes.map { Int($0.rawValue) } }
        let directions = { (from: [Int], to: [Int]) in
            Set(from.flatMap { sender in to.filter { $0 != sender }.map { Links.Direction(from: sender, to: $0) } })
        }
        // Looking for a bypass may take so long that a staked lock expires, and concerns only links between members.
        if fault.isCut, separatesMembers, let leak = links?.evidence?.bypass.map(words(onBypass:)) {
            throw RuntimeError.unsupportedFault(fault: "\(fault)", reason: leak)
        }
        network?.note(fault)
        power?.note(fault)
        switch fault {
        case .kill(let node):
            // Another member may take over before this one is seen to be dead.
            crashAim?.noteKill(of: Int(node.rawValue))
            try crash(Int(node.rawValue))
        case .killAt(let node, _) where fault.powerLoss != nil:
            try cutPower(of: Int(node.rawValue), isTorn: fault.powerLoss == .torn)
        case .client: break
        case .wipe(let node): try wipe(Int(node.rawValue))
        case .restart(let node):
            crashAim?.noteStart(of: Int(node.rawValue))
            try restart(Int(node.rawValue))
        case .pause(let node):
            try pause(Int(node.rawValue))
            members.with { $0[Int(node.rawValue)].isPaused = true }
        case .resume(let node):
            send(SIGCONT, to: Int(node.rawValue))
            members.with { $0[Int(node.rawValue)].isPaused = false }
        case .partition(let nodes, let clients):
            let (inside, outside) = layout.sides(of: numbers(nodes), clients: clients)
            let cuts = directions(inside, outside).union(directions(outside, inside))
            links?.change { $0.cuts = cuts }
        case .oneWay(let from, let to):
            let cuts = directions(numbers(from), numbers(to))
            links?.change { $0.cuts.formUnion(cuts) }
        case .heal:
            releaseSyncs()
            crashAim?.release()
            links?.change { ($0.cuts, $0.delays) = ([], [:]) }
        case .delay(let from, let to, let nanoseconds):
            let direction = Links.Direction(from: Int(from.rawValue), to: Int(to.rawValue))
            links?.change { $0.delays[direction] = nanoseconds }
        case .slowDisk(let node, let factor): brake?.setFactor(factor, of: Int(node.rawValue))
        default: throw RuntimeError.unsupportedFault(fault: "\(fault)", reason: "\(name) takes no such fault")
        }
    }

    var leak: String? {
        if isUsersOwn, cutsMembers, !separatesMembers {
            return "no node was on the other side; to cut clients off, name them, as in 'partition c0|rest'"
        }
        guard let seen = links?.evidence else { return nil }
        if let failure = seen.failure { return failure }
        if let pair = seen.bypass { return words(onBypass: pair) }
        guard isUsersOwn else { return nil }
        guard impairsMembers else {
            return seen.hasIdleCut ? "no adapter that was cut off dialled its $ADDRESSES meanwhile" : nil
        }
        guard !seen.linksMembers else {
            return seen.hasIdleCut ? "a cut separated only nodes that sent each other nothing" : nil
        }
        let naming = "to cut clients off, name them, as in 'partition 0,c0|rest'"
        guard !seen.linksAdapters else {
            return cutsMembers ? "\(ServerObservation.independentNodes); \(naming)" : nil
        }
        let silence =
            hosts == nil
            ? "no node has reached another through the relay" + adviceOnRelay
            : "no node sent a packet over the links that were cut or slow"
        guard layout.adapters > 0, cutsMembers else { return silence }
        let relay = hosts == nil ? ". If they should have links" + adviceOnRelay.replacing(";", with: ",") : ""
        return "the nodes sent each other nothing that could be cut; \(naming)\(relay)"
    }

    private func words(onBypass pair: (Int, Int)) -> String {
        "nodes \(pair.0) and \(pair.1) are connected past the relay, so a cut doesn't hold" + adviceOnRelay
    }

    private var adviceOnRelay: String {
        isUsersOwn ? "; nodes must dial the addresses in $PEERS, or the file needs 'network: hosts'" : ""
    }

    var notes: [String] { [links?.evidence?.mishap].compactMap(\.self) + (power?.notes ?? []) }

}
