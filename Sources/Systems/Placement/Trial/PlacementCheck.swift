/// A property of a placement function, checked in a trial.
public struct PlacementCheck: Sendable, Equatable, Codable {
    /// The checked property.
    public enum Property: String, Sendable, CaseIterable, Codable {
        /// Every key is on an existing node.
        case membership
        /// The distribution is as even as the function claims, within sampling error.
        case balance
        /// Keys that moved to anywhere but the node that was added.
        case monotoneOnAdd
        /// Keys that moved though their node stayed, when another was removed.
        case monotoneOnRemove
        /// Keys that moved though their node stayed, when several others were removed.
        case monotoneOnRemovals
        /// Keys that moved to anywhere but the node that was given more weight.
        case monotoneOnWeight
        /// Keys moved when a node was added, compared with its fair share plus sampling error.
        case disruptionOnAdd
        /// Keys moved when a node was removed, compared with the keys that it had.
        case disruptionOnRemove
        /// Keys placed differently by an updated function and by one rebuilt from the same nodes.
        case updateEqualsRebuild
        /// Keys that are elsewhere after a node has left and returned.
        case returnRestores
        /// Replica sets that name a node twice.
        case replicasDistinct
        /// Replica sets whose size isn't the requested one, capped at the number of nodes.
        case replicasComplete
        /// Replica sets that don't begin with the key's primary node.
        case replicasLedByPrimary
        /// Replica sets in fewer zones than they could be in.
        case replicasSpreadOverZones
        /// The ratio of the fullest node's load to its capacity.
        case loadBound
    }

    /// The checked property.
    public var property: Property
    /// The measured value.
    public var measured: Double
    /// The upper bound on the measured value.
    public var bound: Double
    /// Whether the measured value is within the bound.
    public var isHeld: Bool { measured <= bound }
}
