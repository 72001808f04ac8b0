/// An isolation level as Elle names it: the anomalies of a base level, and an order that counts as a dependency.
///
/// These levels don't form a chain, as those of ``IsolationLevel`` do. The session levels are from Daudjee & Salem, "Lazy
/// Database Replication with Snapshot Isolation", VLDB 2006.
///
/// `repeatable-read` is Adya's level. PostgreSQL's level of that name is `snapshot-isolation`.
package struct NamedLevel: Hashable, Sendable {
    /// An order of transactions that a level must keep.
    package enum Order: Sendable {
        /// Each process's transactions, one after the other.
        case process
        /// Each transaction after all that had committed before it began.
        case realTime
    }

    package let name: String
    /// At most `serializable`; nil for read uncommitted, which forbids only cycles of ww.
    package let base: IsolationLevel?
    package let order: Order?

    package static let all: [NamedLevel] = {
        let bases: [IsolationLevel?] = [nil, .readCommitted, .snapshotIsolation, .serializable]
        let orders: [(prefix: String, order: Order?)] = [
            ("", nil), ("strong-session-", .process), ("strong-", .realTime),
        ]
        var all = orders.flatMap { prefix, order in
            bases.map { NamedLevel(name: prefix + ($0?.rawValue ?? "read-uncommitted"), base: $0, order: order) }
        }
        all[all.count - 1] = NamedLevel(.strictSerializable)
        // Adya's PL-2.99 differs from serializability only in reads by a predicate, and these histories have none.
        all.insert(NamedLevel(name: "repeatable-read", base: .serializable, order: nil), at: 2)
        return all
    }()

    /// The level of the chain that forbids the same; nil if there is none.
    package var equivalent: IsolationLevel? {
        order == nil ? base : order == .realTime && base == .serializable ? .strictSerializable : nil
    }
}

extension NamedLevel {
    package init(_ level: IsolationLevel) {
        self.init(
            name: level.rawValue, base: min(level, .serializable), order: level == .strictSerializable ? .realTime : nil
        )
    }
}
