/// The faults of a torture run.
package enum Torment: String, Sendable, CaseIterable {
    /// Nodes are killed, their logs cut back to the synced part, and started again.
    case kill
    /// Nodes are suspended with their connections open, and resumed later.
    case pause
    /// Some nodes are cut off from the others.
    case partition
    case fullDisk = "full-disk"
    /// A file is damaged while its node is down.
    case damage
    /// A node loses all its files and is started as a replacement; at most once a round.
    case replace
    /// Malformed data is sent to client and peer ports.
    case garbage
    /// A client requests large replies and doesn't read them.
    case slowReader = "slow-reader"
}
