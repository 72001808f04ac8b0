import LoopbackRuntime
import ProtocolKit
import Records

/// A cluster and its clients, as a ``FaultSchedule`` sees them: on sockets or in the simulator.
package protocol FaultTarget {
    /// The time in nanoseconds. On sockets it moves during the other calls.
    var now: UInt64 { get }
    /// Whether the window has ended.
    var isOver: Bool { get }
    /// Whether the start of a node takes time, which is then recorded.
    var timesRestarts: Bool { get }

    /// Nil if the runtime doesn't know. The schedule then goes by its own faults.
    func state(of node: Int) -> NodeState?
    /// The leader, as these running nodes see it; nil during an election.
    func leader(among nodes: [Int]) -> NodeID?
    /// The number of that leader's election; nil if the nodes don't say.
    var term: UInt64? { get }
    /// Whether a write that began after the latest fault has been answered.
    var isServing: Bool { get }
    /// Whether a node has ended by itself.
    var hasLostNode: Bool { get }
    func takesConnections(_ node: Int) -> Bool
    /// Whether a node has died at its crash point or of its disk; nil if that isn't known.
    func hasDiedAtPoint(_ node: Int) -> Bool?
    /// The last applied index of each node that answers before a deadline; nil if nodes can't be asked for it.
    func progress(of nodes: [Int], until deadline: UInt64) -> [(node: Int, applied: UInt64?)]?
    /// Is called just before a fault that may make servers lose state, with its position in the plan.
    func prepare(forFault number: Int)
    /// Waits until one of the nodes is between two steps of its work, and keeps it there until its kill.
    func aimCrash(at nodes: [NodeID], inRecovery: Bool) -> CrashTarget
    /// The same for a node that takes over from the one just killed; nil if none comes to a step that needs a crash.
    func awaitTakeover() -> NodeID?
    /// Like ``aimCrash(at:inRecovery:)``, for the work with which requests finish the writes that a crash has cut short.
    func aimCrashAtLazyWork(of nodes: [NodeID]) -> CrashTarget
    /// Lets the users wait with their next operations, or go on.
    func setUsers(areWaiting: Bool)
    /// Waits until restarted nodes have their data again, as far as that can be known.
    func awaitReadiness(of nodes: [NodeID]) -> Readiness
    /// Applies a fault to nodes and clients.
    func apply(_ fault: Fault) throws
    /// Applies a `power-off`, which has a position in the plan. The other nodes lose power at the same moment, by the next faults.
    func cutPower(_ fault: Fault, number: Int, along others: [NodeID]) throws
    /// Whether a `power-off` can take the unsynced data of a node that has died earlier.
    var cutsPowerOfDeadNodes: Bool { get }
    /// Says why a node has refused an operator's order since it was applied. Orders count from 0.
    func refusal(ofOrder number: Int) -> String?
    /// Starts a user's command, and doesn't wait for it.
    func start(_ command: TimedFault) throws
    /// The node that the latest command to name the leader was given; nil for running servers.
    var leaderOfCommand: NodeID? { get }
    /// Waits for a command that was started, and says why it has failed; nil if it has succeeded. They count from 0.
    func failure(ofCommand number: Int) -> String?
}

extension FaultTarget {
    package var term: UInt64? { nil }
    package var isServing: Bool { false }
    package var hasLostNode: Bool { false }
    package func takesConnections(_ node: Int) -> Bool { true }

    package func prepare(forFault number: Int) {}

    package func setUsers(areWaiting: Bool) {}
    package func aimCrashAtLazyWork(of nodes: [NodeID]) -> CrashTarget { .none }
    package func aimCrash(at nodes: [NodeID], inRecovery: Bool) -> CrashTarget { .none }

    package func awaitTakeover() -> NodeID? { nil }

    package func awaitReadiness(of nodes: [NodeID]) -> Readiness { .shown }

    package func cutPower(_ fault: Fault, number: Int, along others: [NodeID]) throws { try apply(fault) }

    package func start(_ command: TimedFault) throws {
        throw RuntimeError.unsupportedFault(fault: command.text, reason: "only running servers take a command")
    }

    package var leaderOfCommand: NodeID? { nil }

    package func failure(ofCommand number: Int) -> String? { nil }
}

package enum NodeState {
    case up
    /// The node has been told to restart.
    case starting
    case down
}
