import Records

/// A stretch of a trial's load: some time before the window, then the window.
struct LoadTurn {
    /// Time before the window, excluded from all figures, in nanoseconds.
    var warmUpNanoseconds: UInt64
    var windowNanoseconds: UInt64
    /// The seed of an open loop's random starts.
    var seed: UInt64
}

/// A trial whose cluster is up and whose load waits: measured turn by turn, until it is finished or stopped.
///
/// One thread at a time may use it.
protocol HeldTrial: Sendable {
    /// Generates load on the calling thread.
    ///
    /// - Returns: whether anything has been measured so far; false if a stop was requested first.
    func take(_ turn: LoadTurn) throws -> Bool
    /// Reads the final state and judges; nothing more can be measured.
    func finish() -> TrialRecord
    /// Ends the cluster and removes its files; nothing else may be called afterwards.
    func stop()
}
