/// The isolation levels of transactions, from weakest to strongest. Each forbids all that the ones before it forbid.
///
/// The definitions are those of Adya, Liskov & O'Neil, "Generalized Isolation Level Definitions", ICDE 2000, for single
/// items. Reads by a predicate, and so phantoms, are out of scope.
public enum IsolationLevel: String, Sendable, Hashable, Codable, CaseIterable, Comparable {
    /// A transaction sees only the final writes of committed transactions.
    case readCommitted = "read-committed"
    /// A transaction reads one committed state, and no two concurrent transactions write the same key.
    case snapshotIsolation = "snapshot-isolation"
    /// The transactions have the effect of running one after the other.
    case serializable
    /// That order also puts each transaction after all that had ended before it began.
    case strictSerializable = "strict-serializable"

    /// Whether the left level is the weaker one.
    public static func < (left: Self, right: Self) -> Bool {
        allCases.firstIndex(of: left) ?? 0 < allCases.firstIndex(of: right) ?? 0
    }
}
