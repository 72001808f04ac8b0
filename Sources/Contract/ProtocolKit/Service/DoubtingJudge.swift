/// A judge that can tell whether a refusal was true if the operation is sent again when nothing else is under way.
package protocol DoubtingJudge {
    /// From now on, a history doesn't pass without its second tries.
    mutating func expectSecondTries(_ scope: ScopeOfTries)

    /// A read that shows whether a new client is served. It isn't recorded.
    var harmlessRead: any Sendable { get }

    /// Takes the reason why the tries can't be sent or show too little; nil withdraws it.
    mutating func noteObstacleToTries(_ reason: String?)

    /// What to send after the epilogue. A wave begins when the judge has recorded the one before.
    ///
    /// - Parameter isEnding: whether time is short, so that earlier waves are only to be undone.
    func secondTries(inWave wave: Int, isEnding: Bool) -> WaveOfTries

    /// Tells a user who has stopped the run what is being undone, and how to do that by hand.
    func noticeOfUndoing(during wave: WaveOfTries) -> String?

    /// Says how to undo the tries that remain, or may still take effect, on shared servers; nil if there are none.
    var warningOfLateTries: String? { get }

    /// The property that the verdict leaves out although the tries have run their course, with the reason.
    var warningOfUntested: String? { get }
}

package struct ScopeOfTries: Sendable {
    /// Whether the servers outlive the run, so that the tries must be undone.
    package let isShared: Bool
    /// Whether others may use further keys during the run.
    package let allowsOtherUsers: Bool
    /// Whether only a sample of the keys is tried.
    package let isSample: Bool
    /// Whether the time limit is too short to wait for rare events.
    package let isHurried: Bool
    package let hasFaults: Bool

    package init(
        isShared: Bool, allowsOtherUsers: Bool = false, isSample: Bool = false, isHurried: Bool = false,
        hasFaults: Bool = false
    ) {
        self.isShared = isShared
        self.allowsOtherUsers = allowsOtherUsers
        self.isSample = isSample
        self.isHurried = isHurried
        self.hasFaults = hasFaults
    }
}

package struct WaveOfTries {
    /// Each is sent once. There are none after the last wave.
    package let operations: [any Sendable]
    /// Whether neighbours in the list must be under way at the same time.
    package let hasRaces: Bool
    /// The places of each group of operations that compete for one key.
    package var races: [Range<Int>] = []
    /// How long some operations wait before they are sent, by their places, in nanoseconds.
    package var delays: [Int: UInt64] = [:]
    /// The waves since one got further.
    package var idleWaves = 0

    package init(_ operations: [any Sendable] = [], hasRaces: Bool = false) {
        self.operations = operations
        self.hasRaces = hasRaces
    }
}
