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
    /// What the spares send or change in files waits. Each first gets as many calls through as its number says.
    case requestsHeld(passes: [Int])
    /// The same after that many sends have failed.
    case requestsFailing(counts: [Int])
    /// Each of the last spares loses the reply to one send, after as many as its number says.
    case repliesLost(after: [Int])
    /// Waits until calls of the spares are held or have failed, and fails if none is.
    case requestsStruck
    /// Waits until the spares have stopped to retry.
    case retriesEnded
    case requestsFreed
}
