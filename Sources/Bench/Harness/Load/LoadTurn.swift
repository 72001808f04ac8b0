import Records

/// A stretch of a trial's load: some time before the window, then the window.
struct LoadTurn: Sendable, Codable {
    /// Time before the window, excluded from all figures, in nanoseconds.
    var warmUpNanoseconds: UInt64
    var windowNanoseconds: UInt64
    /// The seed of an open loop's random starts.
    var seed: UInt64
    /// The first part of the warm-up, which has ``LongHolds``.
    var longHoldsNanoseconds: UInt64 = 0
}
