import ProtocolKit
import Simulation

/// A simulated cluster as the target of faults.
struct SimulatedTarget: FaultTarget {
    let run: SimulatedRun
    /// Called before each fault, which may end operations at once.
    var strike: (Fault) -> Void = { _ in }

    var now: UInt64 { run.now }
    /// The load calls only within the window, and virtual time stands still during a call.
    var isOver: Bool { false }
    var timesRestarts: Bool { false }
    var cutsPowerOfDeadNodes: Bool { false }

    func state(of node: Int) -> NodeState? { run.isUp(node) ? .up : run.isStarting(node) ? .starting : .down }

    func leader(among nodes: [Int]) -> NodeID? { run.leader }

    func hasDiedAtPoint(_ node: Int) -> Bool? { !run.isUp(node) }

    func progress(of nodes: [Int], until deadline: UInt64) -> [(node: Int, applied: UInt64?)]? {
        nodes.compactMap { node in run.applied(by: node).map { (node, $0) } }
    }

    func apply(_ fault: Fault) {
        strike(fault)
        run.apply(fault)
    }

    func refusal(ofOrder number: Int) -> String? { run.refusal(ofOrder: number) }
}
