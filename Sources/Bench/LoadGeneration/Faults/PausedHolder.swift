import Records

/// The client that the last `pause holder` has paused.
struct PausedHolder {
    var client = 0
    /// How long the pause waited for a holder, in nanoseconds.
    var lateness: UInt64 = 0

    /// When a fault is due, from the window's start. A pause that began late ends as much later, to keep its length.
    func time(of fault: TimedFault) -> UInt64 { fault.afterNanoseconds + (fault.resumesHolder ? lateness : 0) }
}
