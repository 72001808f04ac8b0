/// How durable a log record must be before a node sends messages that depend on it.
public enum Durability: String, Sendable, Hashable, Codable, CaseIterable {
    /// Kept in memory only: lost with the process.
    case memory
    /// Written to the file and not synced: survives the process, not the machine.
    case buffered
    /// Synced with `fdatasync`, in groups: survives the machine.
    case synced
}
