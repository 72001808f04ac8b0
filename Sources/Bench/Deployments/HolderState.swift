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
    /// Each spare loses the reply to one send, after as many as its number says.
    case repliesLost(after: [Int], ReplyLoss)
    /// Waits until that has struck the spares, and fails if it strikes none.
    case requestsStruck
    /// Waits until the spares have stopped to retry.
    case retriesEnded
    case requestsFreed
}

/// What a library gets in place of a reply. It may repeat its request after only one of these.
package enum ReplyLoss: Sendable { case silence, endOfConnection }
