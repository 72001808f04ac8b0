/// A change to the processes that stand in for further users of a lock's library.
package enum HolderState: Sendable {
    /// Those that have taken the latest locks to abandon them stop, and others take their place.
    case relieved
    case allStopped, resumed
    /// The spare ones carry the requests of busy holders, and of rivals that race.
    case sparesStarted, sparesKilled
    case sparesStopped(count: Int)
    /// Each stopped spare runs for a moment, in which it can begin work that is overdue.
    case sparesNudged
    /// What the spares send on sockets waits until they are resumed. Each first gets through as many sends as the
    /// number at its position says, or none.
    case sendsHeld(passes: [Int])
}
