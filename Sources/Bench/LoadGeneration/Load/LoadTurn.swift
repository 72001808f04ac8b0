import Records

/// A stretch of a trial's load: some time before the window, then the window.
package struct LoadTurn: Sendable, Codable {
    /// Time before the window, excluded from all figures, in nanoseconds.
    package var warmUpNanoseconds: UInt64
    package var windowNanoseconds: UInt64
    /// The seed of an open loop's random starts.
    package var seed: UInt64
    /// The first part of the warm-up, which has ``LongHolds``.
    package var longHoldsNanoseconds: UInt64 = 0
    /// Whether the turn follows the last window, and counts in no figure.
    package var isOvertime = false

    package init(warmUpNanoseconds: UInt64, windowNanoseconds: UInt64, seed: UInt64) {
        (self.warmUpNanoseconds, self.windowNanoseconds, self.seed) = (warmUpNanoseconds, windowNanoseconds, seed)
    }

    /// The only turn of a trial that runs by itself.
    package init(whole plan: PlannedTrial) {
        self.init(warmUpNanoseconds: plan.warmUpNanoseconds, windowNanoseconds: plan.windowNanoseconds, seed: plan.seed)
    }
}
