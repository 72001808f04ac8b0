import ByteCoding

/// The grants that an adapter has reported after their requests' deadlines. The history has only their timeouts.
///
/// The release that follows a timeout may have overtaken such an answer. So a grant shows a second holder only if
/// another user has held the lock from its request to its answer.
struct OverdueGrants: Sendable {
    /// Later ones replace the oldest.
    private static let most = 1_024

    private var grants: [(lock: Bytes, sent: UInt64, received: UInt64)] = []

    mutating func add(lock: Bytes, sent: UInt64, received: UInt64) {
        if grants.count == Self.most { grants.removeFirst() }
        grants.append((lock, sent, received))
    }

    /// Takes a hold that has ended, and returns whether one of the grants lies within it.
    mutating func endHold(of lock: Bytes, granted: UInt64, sureUntil end: UInt64) -> Bool {
        defer { grants.removeAll { $0.lock == lock && $0.received < end } }
        return grants.contains { $0.lock == lock && granted < $0.sent && $0.received < end }
    }
}
