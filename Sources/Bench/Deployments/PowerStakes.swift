import LoadGeneration

/// The place of a loss of power among those of its trial.
package enum LossRole {
    /// It is in the plan, and no further ones can follow the window.
    case planned
    /// It is in a round of a search. Few others can follow, but other rounds test other moments.
    case sampled
    /// It is in the plan, and enough further ones can follow the window.
    case repeatable
    /// It is one of those. Its restart comes at once and releases the users, so they may wait until then.
    case further
    /// One of those that comes under the load, when the nodes are at some rare work, such as a checkpoint.
    case aimed
    /// One of two in a row. The second comes in the recovery from the first.
    case double
    /// One before which a write waits long for its sync. A server may give up waiting, and answer.
    case stalled
    /// The last of those. It has no stakes and no chosen writes, since those can hide a defect too.
    case plain

    package var followsWindow: Bool { self == .further || self == .stalled || comesUnderLoad }
    /// Whether a lock must be held across it.
    package var needsStake: Bool { self != .stalled && !comesUnderLoad }
    package var comesUnderLoad: Bool { self == .aimed || self == .double || self == .plain }
}

/// The load's part in a `power-off`.
package struct PowerStakes {
    /// Puts the promise at stake. It is called several times while nothing becomes durable.
    package let place: () -> Void
    /// Nil if the nodes have no load.
    package let load: (any BlackoutLoad)?
    package let role: LossRole

    package init(place: @escaping () -> Void, load: (any BlackoutLoad)?, role: LossRole = .planned) {
        self.role = role
        self.place = place
        self.load = load
    }
}

/// A load that can make one write at a time, before all nodes lose power.
package protocol BlackoutLoad {
    /// Makes the users wait, and returns the writes that can follow. If nil, the users go on.
    func holdUsers() -> BlackoutWrites?

    /// Begins the next write. If the last one is still under way, another client makes it.
    ///
    /// - Returns: the position of its kind; nil if other requests have to make room first.
    func write(_ role: BlackoutRole) -> Int?

    /// Nil if the load is lost.
    var writeProgress: BlackoutProgress? { get }

    /// Makes writes in a row, and returns ``BlackoutWrites/earlier`` with them.
    func write(_ row: WriteRow, isCancelled: @escaping @Sendable () -> Bool) -> [Range<UInt64>]

    /// Begins some more writes.
    func exposeWrites()

    /// Whether a write is under way that a request could reveal.
    var hasWitnesses: Bool { get }

    func sendWitnesses()

    func releaseUsers()
}
