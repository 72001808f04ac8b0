/// Which holders of abandoned locks stand still.
package enum HolderState: Sendable {
    /// Those that have taken the latest locks stop too, and others take their place.
    case relieved
    case allStopped, resumed
}
