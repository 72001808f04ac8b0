/// A judge that can tell whether a refusal was true if the operation is sent again when nothing else is under way.
package protocol DoubtingJudge {
    /// From now on, a history doesn't pass without its second tries.
    ///
    /// - Parameter isShared: whether the servers outlive the run, and may have other users.
    mutating func expectSecondTries(onSharedServers isShared: Bool)

    /// What to send after the epilogue. A wave begins when the judge has recorded the one before.
    ///
    /// - Parameter isEnding: whether time is short, so that earlier waves are only to be undone.
    func secondTries(inWave wave: Int, isEnding: Bool) -> WaveOfTries
}

package struct WaveOfTries {
    /// Each is sent once. There are none after the last wave.
    package let operations: [any Sendable]
    /// Whether neighbours in the list must be under way at the same time.
    package let hasRaces: Bool
    /// The waves since one got further.
    package var idleWaves = 0

    package init(_ operations: [any Sendable] = [], hasRaces: Bool = false) {
        self.operations = operations
        self.hasRaces = hasRaces
    }
}
