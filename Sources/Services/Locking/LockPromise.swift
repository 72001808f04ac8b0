import ProtocolKit

/// The guarantees of a lock.
public struct LockPromise: ServicePromise {
    /// The conditions under which mutual exclusion holds.
    public enum Exclusion: String, Sendable {
        case always
        /// While clocks run at about the same rate. A hold ends with its lease, even if the holder is still working.
        case withinLeases
        /// While the lease and the connection last. A client learns late that its connection is lost, and another may
        /// hold the lock meanwhile.
        case whileConnected
    }

    /// The order in which waiting clients are served.
    public enum Order: String, Sendable {
        /// No order is promised.
        case any
        /// In the order of their requests' arrival.
        case arrival
        /// FIFO among the clients of one node, and in request order among nodes. A node requests the lock for one
        /// client at a time.
        case amongNodes
    }

    /// When the lock excludes others.
    public var exclusion: Exclusion
    /// The order in which waiting clients are served.
    public var order: Order
    /// Whether grants carry increasing fencing tokens, with which a resource can refuse late writes.
    public var isFenced: Bool
    /// Whether a lock that is lost with its connection also ends with its lease.
    package var hasLeases = true
    /// Whether a lock that isn't released may last for as long as its client runs.
    package var isKeptAlive = false

    /// Creates a promise.
    public init(exclusion: Exclusion, order: Order, isFenced: Bool) {
        self.exclusion = exclusion
        self.order = order
        self.isFenced = isFenced
    }

    /// `exclusive within leases, first come first served, fenced`.
    public var name: String {
        var parts: [String] =
            switch exclusion {
            case .always: ["exclusive"]
            case .withinLeases: ["exclusive within leases"]
            case .whileConnected: ["exclusive within \(hasLeases ? "leases and " : "")connections"]
            }
        switch order {
        case .any: break
        case .arrival: parts.append("first come first served")
        case .amongNodes: parts.append("first come first served among nodes")
        }
        if isFenced { parts.append("fenced") }
        return parts.joined(separator: ", ")
    }
}

extension LockPromise: FencingPromise {}

// Outsiders can't set `isKeptAlive`, so it must not tell their promise from one of ours.
extension LockPromise {
    /// Whether both make the same guarantees.
    public static func == (one: LockPromise, other: LockPromise) -> Bool { one.name == other.name }

    /// Hashes the guarantees.
    public func hash(into hasher: inout Hasher) { hasher.combine(name) }
}
