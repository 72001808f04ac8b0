import ProtocolKit
import Records

/// The faults that are in force. They decide whether the next one has an effect.
struct ActiveFaults {
    private(set) var resolver: FaultResolver
    private let nodes: [NodeID]
    private(set) var dead: Set<NodeID> = []
    private var fullDisks: Set<NodeID> = []
    private var clients = StoppedClients()
    private var links = CutLinks()

    init(_ resolver: FaultResolver, nodes: Int) {
        (self.resolver, self.nodes) = (resolver, (0..<nodes).map { NodeID(UInt32($0)) })
    }

    var pausedNodes: [NodeID] { nodes.filter(resolver.isPaused) }

    /// Whether every node runs, and reaches the others.
    func isHealed(at now: UInt64) -> Bool {
        dead.isEmpty && pausedNodes.isEmpty && links.obstacle(to: .heal, at: now) != nil
    }

    /// The nodes that can answer.
    func running(in target: any FaultTarget) -> [Int] {
        nodes.filter { state(of: $0, in: target) == .up && !resolver.isPaused($0) }.map { Int($0.rawValue) }
    }

    func state(of node: NodeID, in target: any FaultTarget) -> NodeState {
        target.state(of: Int(node.rawValue)) ?? (dead.contains(node) ? .down : .up)
    }

    /// Says why a fault would have no effect; nil if it has one.
    func obstacle(to fault: Fault, before later: ArraySlice<TimedFault>, in target: any FaultTarget) -> String? {
        func absence(of node: NodeID) -> String? { state(of: node, in: target) == .up ? nil : "node \(node) was down" }
        if let node = fault.idleNode(before: later, isDown: { state(of: $0, in: target) == .down }) {
            return absence(of: node)
        }
        return switch fault {
        case .kill(let node), .killAt(let node, _), .syncError(let node), .diskFull(let node), .lostSuffix(let node),
            .tornWrite(let node):
            absence(of: node)
        case .pause(let node): absence(of: node) ?? (resolver.isPaused(node) ? "node \(node) was paused already" : nil)
        case .resume(let node): resolver.isPaused(node) ? nil : "node \(node) wasn't paused"
        case .restart(let node) where fullDisks.contains(node):
            "the disk of node \(node) was full; 'disk free \(node)' must come first"
        // A node may have ended by itself, so only the runtime can refuse a restart.
        case .restart(let node): target.state(of: Int(node.rawValue)) == .up ? "node \(node) still ran" : nil
        case .order(let order): absence(of: resolver.roles.roster?.receiver(of: order) ?? order.node)
        default: clients.obstacle(to: fault) ?? links.obstacle(to: fault, at: target.now)
        }
    }

    mutating func noteCommand(aimedAt leader: NodeID) { resolver.noteCommand(aimedAt: leader) }

    mutating func note(_ resolved: ResolvedFault, at now: UInt64) {
        resolver.note(resolved)
        clients.note(resolved.fault)
        links.note(resolved.fault, at: now)
        switch resolved.fault {
        case .kill(let node): dead.insert(node)
        case .restart(let node): dead.remove(node)
        case .diskFull(let node): fullDisks.insert(node)
        case .diskFree(let node): fullDisks.remove(node)
        default: break
        }
    }

    mutating func noteDeath(of node: Int) { dead.insert(NodeID(UInt32(node))) }
}
