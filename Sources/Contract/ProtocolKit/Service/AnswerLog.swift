/// Remembers which node has answered each user's operations.
///
/// A user mostly stays with its node, so only changes are stored. The oldest changes are overwritten when the log is
/// full, so recording never allocates.
@usableFromInline
package struct AnswerLog: Sendable {
    private struct Change {
        /// When the user's first answer from another node was received.
        var nanoseconds: UInt64
        var user: UInt32
        var formerNode: Int32
    }

    /// Stands for a node that isn't known.
    @inlinable package static var unknown: Int32 { -1 }

    /// The node of each user's latest answer.
    @usableFromInline var latest: ContiguousArray<Int32>
    private var changes: ContiguousArray<Change> = []
    private let capacity: Int
    /// The place of the oldest change.
    private var oldest = 0
    /// The time of the latest change that was overwritten. Earlier answers aren't known.
    private var horizon: UInt64 = 0

    /// - Parameter capacity: the most changes that are kept. Memory is touched only as they come.
    package init(users: Int, capacity: Int = 1 << 20) {
        latest = ContiguousArray(repeating: Self.unknown, count: users)
        self.capacity = capacity
        changes.reserveCapacity(capacity)
    }

    /// Records the end of an operation. A user's operations must be recorded in the order of their ends.
    @inlinable @inline(__always)
    package mutating func record(node: Int32, answering user: Int, at nanoseconds: UInt64) {
        if latest[user] != node { change(to: node, answering: user, at: nanoseconds) }
    }

    @usableFromInline @inline(never)
    mutating func change(to node: Int32, answering user: Int, at nanoseconds: UInt64) {
        let change = Change(nanoseconds: nanoseconds, user: UInt32(user), formerNode: latest[user])
        latest[user] = node
        guard changes.count == capacity else { return changes.append(change) }
        horizon = max(horizon, changes[oldest].nanoseconds)
        changes[oldest] = change
        oldest = oldest + 1 == capacity ? 0 : oldest + 1
    }

    /// The node whose answer a user received at a time; nil if that isn't known.
    ///
    /// - Complexity: O(n) in the changes.
    package func node(answering user: Int, at nanoseconds: UInt64) -> Int? {
        guard latest.indices.contains(user), nanoseconds >= horizon else { return nil }
        func isLater(_ change: Change) -> Bool { change.user == user && change.nanoseconds > nanoseconds }
        let next = changes[oldest...].first(where: isLater) ?? changes[..<oldest].first(where: isLater)
        let node = next?.formerNode ?? latest[user]
        return node == Self.unknown ? nil : Int(node)
    }
}
