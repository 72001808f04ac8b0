import Records

/// Lengthens the holds of locks in the first part of a warm-up.
///
/// A wrong grant shows only if it arrives while another user holds the lock. A hold that is shorter than a round trip
/// has mostly ended by then, and the history looks like an honest server's.
struct LongHolds {
    /// When holds return to the load's own length.
    var end: UInt64 = 0
    /// How long the latest release took.
    var roundTrip: UInt64 = 0

    /// A waiter may need two round trips to get a lock: one to learn that it is free, and one to take it.
    func hold(atLeast usual: UInt64, lease: UInt64) -> UInt64 { max(usual, min(3 * roundTrip, lease / 4)) }
}

extension PlannedTrial {
    /// How long a lock that isn't ours gets ``LongHolds`` before its warm-up. Ours get long holds in the simulator.
    ///
    /// An open loop gets none, since its backlog would reach into the window.
    var longHoldsNanoseconds: UInt64 {
        guard family == .locks, isJudged, isClosedLoop, workload.holdNanoseconds > 0 else { return 0 }
        return 3 * min(warmUpNanoseconds, TrialDefaults.warmUpNanoseconds)
    }
}
