/// One start of a node in a process of its own, on this host or on another.
package protocol ControlledNode: AnyObject, Sendable {
    var address: MemberAddress { get }
    /// The process's ID on its host.
    var process: Int32 { get }
    var isRunning: Bool { get }
    /// Whether ``incident(at:)`` has found that the process ended itself at a crash point.
    var hasDiedAtPoint: Bool { get }

    /// Tells the node where all members are.
    func tell(_ members: [MemberAddress])
    /// Cuts the node off from peers, replacing any earlier cut.
    func cut(_ cut: PeerCut)
    func moveClock(byNanoseconds jump: Int64)
    /// Has the node end itself when it next reaches a named point; nil cancels this.
    func kill(at point: String?)
    /// Stops the process from running, or lets it run again.
    func setPaused(_ isPaused: Bool) throws(RuntimeError)
    /// The process's unplanned end, or the time for which it was stopped; nil if there was neither. It doesn't block.
    func incident(at now: UInt64) -> NodeIncident?
    /// Ends the process at once. Like ``setPaused(_:)``, it throws if the other host doesn't confirm that.
    func kill() throws(RuntimeError)
    /// Asks the process to end gracefully; ``awaitEnd(by:)`` waits for it.
    func askToStop()
    /// Waits for the process to exit, and kills it at the deadline.
    func awaitEnd(by deadline: UInt64)
}
