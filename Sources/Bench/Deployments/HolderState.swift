/// A change to the processes that stand in for further users of a lock's library.
package enum HolderState: Sendable {
    /// Those that have taken the latest locks to abandon them stop, and others take their place.
    case relieved
    case allStopped, resumed
    /// The spare ones carry the requests of busy holders, and of rivals that race.
    case sparesStarted, sparesStopped, sparesKilled
}
