/// The results of a lock service in one of the known failure cases, in simulations that differ by their seed only.
package struct LockFailureRecord: Sendable, Codable, Hashable {
    /// The standard failure cases of lease-based locks (Kleppmann, "How to do distributed locking", 2016).
    package enum Case: String, Sendable, Codable, Hashable, CaseIterable {
        /// A holder pauses for longer than its lease and then resumes.
        case pausedHolder = "paused-holder"
        /// Holders release their locks after their leases have expired.
        case lateRelease = "late-release"
        /// The wall clock of one server jumps ahead.
        case clockJump = "clock-jump"
        /// One server loses its data and starts again at once.
        case lostData = "lost-data"
        /// The holder reaches a bare majority. One of those servers has a clock jump, then joins a rival's side.
        case clockJumpInPartition = "clock-jump-in-partition"
        /// Like ``clockJumpInPartition``, but the server loses its data instead.
        case lostDataInPartition = "lost-data-in-partition"

        /// Whether a server loses its data.
        package var losesData: Bool { self == .lostData || self == .lostDataInPartition }

        /// Whether the case needs several servers.
        package var hasPartition: Bool { self == .clockJumpInPartition || self == .lostDataInPartition }
    }

    package var variant: String
    package var failure: Case
    package var runs: Int
    /// Runs in which the service itself broke its exclusion: two clients held a lock at once, both within their leases.
    package var brokenRuns: Int
    /// Runs without evidence for exclusion or against it; nil in records that don't count them.
    package var undecidedRuns: Int?
    /// Runs in which a token didn't rise or a stale write was accepted; nil if the locks have no tokens.
    package var unfencedRuns: Int?
    /// The options that kept exclusion, such as `restart=delay`, if other values of them broke it.
    package var keptWith: [String]?
    /// The values of those options that broke it, such as `restart=forget`.
    package var brokenWith: [String]?
    /// Grants while another user was still in its critical section, in all runs.
    package var overlaps: Int
    /// Stale writes that the guarded resource refused; nil if the locks have no tokens.
    package var staleWritesRefused: Int?
    /// Stale writes that it accepted; nil if the locks have no tokens.
    package var staleWritesAccepted: Int?
    /// The longest time from a request to its grant, in nanoseconds; nil if none was granted.
    package var longestWaitNanoseconds: UInt64?

    package init(variant: String, failure: Case) {
        self.variant = variant
        self.failure = failure
        runs = 0
        brokenRuns = 0
        overlaps = 0
    }
}
