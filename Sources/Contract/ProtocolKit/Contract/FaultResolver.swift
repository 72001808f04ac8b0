/// A fault whose roles have been replaced by nodes.
package struct ResolvedFault: Sendable, Hashable {
    package var fault: Fault
    /// The role of the first node that the fault names: the one asked for, or else the node's most prominent.
    package var role: String? { roles.first }
    /// All roles of that node, ``role`` first.
    fileprivate var roles: [String]
    /// The leader, if the fault names it.
    fileprivate var struckLeader: NodeID?
}

/// Replaces the roles in a schedule's faults by nodes, one fault after the other, for runs and simulations.
///
/// A role stands for a node that has it at the fault's time and is running: the lowest-numbered one whose most
/// prominent role it is, or else the lowest-numbered of all. A fault that ends another (`restart leader`) takes the node
/// that had the role when the other fault hit it.
package struct FaultResolver: Sendable {
    private typealias Hit = (node: NodeID, roles: [String])

    /// The node that led when a fault last struck the leader.
    package static let formerLeader = "former-leader"
    /// Any node that the fault can still strike.
    package static let other = "other"
    /// One side of `one-way`: all nodes that aren't on the other.
    private static let rest = (name: "rest", placeholder: NodeID(.max))

    package let roles: ClusterRoles
    private var struckLeader: NodeID?
    private let firstLeader: NodeID?
    /// The nodes that faults have stopped or paused, the most recent last.
    private var down: [Hit] = []
    private var paused: [Hit] = []

    /// - Parameter firstLeader: the node that clients contact first. `leader` stands for it in a system without a
    ///   leader; if it is nil, such a system lacks that role.
    package init(_ roles: ClusterRoles, firstLeader: NodeID?) {
        self.roles = roles
        self.firstLeader = firstLeader
    }

    /// The roles that a fault's text names, in order; empty if it isn't a fault.
    package static func roles(in text: String) -> [String] {
        var names: [String] = []
        let fault = try? Fault(parsing: text) { name in
            names.append(name)
            return NodeID(0)
        }
        return fault == nil ? [] : names
    }

    /// Whether the fault can only be resolved while a node leads.
    package func needsLeader(_ text: String) -> Bool {
        guard roles.hasLeader, let form = try? Self.form(of: text), hits(endedBy: form) == nil else { return false }
        return Self.roles(in: text).contains { $0 == ClusterRoles.leader || $0 == ClusterRoles.follower }
    }

    /// Whether a fault has paused the node.
    package func isPaused(_ node: NodeID) -> Bool { paused.contains { $0.node == node } }

    /// Resolves the next fault. A bare `restart` starts the node that was stopped last.
    ///
    /// - Parameter leader: the node that leads at the fault's time, if any.
    /// - Throws: ``FaultTextError`` if the text isn't a fault, the system lacks a role, or no suitable node has it.
    package func resolve(_ text: String, leader: NodeID?) throws(FaultTextError) -> ResolvedFault {
        if text.split(separator: " ") == ["restart"] {
            guard let last = down.last else { throw FaultTextError(nothingToRestartFor: text) }
            return ResolvedFault(fault: .restart(last.node), roles: last.roles)
        }
        let form = try Self.form(of: text)
        let names = Self.roles(in: text)
        var chosen: [NodeID] = []
        for name in names {
            chosen.append(try node(of: name, in: text, form, leader: leader, except: chosen))
        }
        var next = chosen.makeIterator()
        let fault = fillingRest(in: try Fault(parsing: text) { _ in next.next() ?? NodeID(0) })
        guard let first = fault.nodes.first else { return ResolvedFault(fault: fault, roles: []) }
        let own = hits(endedBy: form)?.last { $0.node == first }?.roles ?? roles.roles(of: first, leader: leader)
        let asked = chosen.first == first ? own.filter { $0 == names[0] } : []
        var resolved = ResolvedFault(fault: fault, roles: asked + own.filter { !asked.contains($0) })
        if let leader, fault.nodes.contains(leader), hits(endedBy: form) == nil { resolved.struckLeader = leader }
        return resolved
    }

    private func fillingRest(in fault: Fault) -> Fault {
        guard case .oneWay(let from, let to) = fault else { return fault }
        let others = nodes.filter { !fault.nodes.contains($0) }
        let fill = { (side: [NodeID]) in side.flatMap { $0 == Self.rest.placeholder ? others : [$0] } }
        return .oneWay(from: fill(from), to: fill(to))
    }

    /// Records that a fault was injected.
    package mutating func note(_ resolved: ResolvedFault) {
        struckLeader = resolved.struckLeader ?? struckLeader
        switch resolved.fault {
        case .restart(let node): down.removeAll { $0.node == node }
        case .resume(let node): paused.removeAll { $0.node == node }
        case .pause(let node):
            paused.removeAll { $0.node == node }
            paused.append((node, resolved.roles))
        case .kill(let node), .killAt(let node, _), .lostSuffix(let node), .tornWrite(let node), .wipe(let node),
            .syncError(let node), .diskFull(let node):
            paused.removeAll { $0.node == node }
            down.removeAll { $0.node == node }
            down.append((node, resolved.roles))
        default: break
        }
    }

    /// Records that a user's command was aimed at the leader.
    package mutating func noteCommand(aimedAt leader: NodeID) { struckLeader = leader }

    /// Resolves and records the next fault without a cluster, to check a schedule.
    ///
    /// The first leader is taken to lead while it runs, and otherwise the lowest-numbered node that runs.
    package mutating func rehearse(_ text: String) throws(FaultTextError) -> Fault {
        let candidates = (firstLeader.map { [$0] } ?? []) + nodes
        let resolved = try resolve(text, leader: candidates.first { isRunning($0) })
        note(resolved)
        return resolved.fault
    }

    private var nodes: [NodeID] { roles.fixed.indices.map { NodeID(UInt32($0)) } }

    private func isRunning(_ node: NodeID) -> Bool { !isPaused(node) && !down.contains { $0.node == node } }

    /// The fault with node 0 in place of every role.
    private static func form(of text: String) throws(FaultTextError) -> Fault {
        try Fault(parsing: text) { _ in NodeID(0) }
    }

    /// The earlier faults that a fault of this form may end; nil if it ends none.
    private func hits(endedBy form: Fault) -> [Hit]? {
        switch form {
        case .restart, .diskFree: down
        case .resume: paused
        default: nil
        }
    }

    private func otherNode(for form: Fault) -> NodeID? {
        if let hits = hits(endedBy: form) { return hits.last?.node }
        return nodes.first(where: isRunning) ?? paused.last?.node
    }

    private func node(
        of name: String, in text: String, _ form: Fault, leader: NodeID?, except taken: [NodeID]
    ) throws(FaultTextError) -> NodeID {
        if name == Self.rest.name, case .oneWay = form, nodes.count > 1 { return Self.rest.placeholder }
        if name == Self.other, let node = otherNode(for: form) { return node }
        if name == Self.formerLeader {
            guard let struckLeader else { throw FaultTextError(text, "no earlier fault has struck the leader") }
            return struckLeader
        }
        if name == ClusterRoles.leader, !roles.hasLeader, let firstLeader { return firstLeader }
        guard roles.names.contains(name) else { throw FaultTextError(unknownRole: name, in: text, roles: roles.names) }
        if let hits = hits(endedBy: form) {
            if let hit = hits.last(where: { $0.roles.contains(name) }) { return hit.node }
            let isPause = if case .resume = form { true } else { false }
            throw FaultTextError(vacantRole: name, in: text, state: isPause ? "paused" : "down")
        }
        let holders = nodes.filter { roles.roles(of: $0, leader: leader).contains(name) && !taken.contains($0) }
        let running = holders.filter { isRunning($0) }
        if let node = running.first(where: { roles.roles(of: $0, leader: leader).first == name }) { return node }
        // The leader is hit only by a fault that names it, or that no other node can take.
        if let node = running.first(where: { $0 != leader }) ?? running.first { return node }
        if let node = holders.first(where: { isPaused($0) }) { return node }
        throw FaultTextError(vacantRole: name, in: text, state: "up")
    }
}
