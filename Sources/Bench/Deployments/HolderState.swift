/// Which holders of abandoned locks stand still. Those of the locks from before a fault stop first.
package enum HolderState: Sendable {
    case earlyStopped, allStopped, resumed
}
