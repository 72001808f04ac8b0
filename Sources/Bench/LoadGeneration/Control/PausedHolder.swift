import Records

/// The client that the last `pause holder` has paused, on sockets and in the simulator.
package struct PausedHolder {
    package var client = 0
    /// How long the pause waited for a holder, in nanoseconds.
    var lateness: UInt64 = 0

    package init(client: Int = 0, lateness: UInt64 = 0) { (self.client, self.lateness) = (client, lateness) }

    /// When a fault is due, from the window's start. A pause that began late ends as much later, to keep its length.
    package func time(of fault: TimedFault) -> UInt64 { fault.afterNanoseconds + (fault.resumesHolder ? lateness : 0) }
}
