/// The kind of an entry in a replicated log.
public enum EntryKind: UInt8, Sendable, CaseIterable {
    /// A no-op in the leader's own term, which commits all earlier entries (Ongaro's thesis, section 6.4).
    case noOperation = 0
    /// A client's command.
    case command = 1
    /// The next value of replicated time, by which sessions expire.
    case tick = 2
    /// A configuration: voters and learners (section 6 of the Raft paper).
    case configuration = 3
}
