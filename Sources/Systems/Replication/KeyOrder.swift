import ProtocolKit

/// A connection and a key hash.
///
/// A hash collision only causes unnecessary waiting.
package struct KeyLane: Hashable, Sendable {
    package let connection: ConnectionID
    package let keyHash: UInt64

    package init(connection: ConnectionID, keyHash: UInt64) {
        self.connection = connection
        self.keyHash = keyHash
    }
}

/// Serialises a connection's operations on each key, for protocols without a log.
///
/// Operations on other keys or from other connections run concurrently.
package struct KeyOrder<Operation: Sendable>: Sendable {
    /// The queue of waiting operations for each busy lane.
    private var lanes: [KeyLane: Fifo<Operation>] = [:]
    /// How many operations wait.
    package private(set) var waitingCount = 0

    package init() {}

    /// Returns whether an operation may start now.
    ///
    /// Otherwise it is queued, and ``end(_:)`` returns it later.
    package mutating func admit(_ operation: Operation, in lane: KeyLane) -> Bool {
        guard var waiting = lanes.updateValue(Fifo(), forKey: lane) else { return true }
        waiting.append(operation)
        lanes[lane] = waiting
        waitingCount += 1
        return false
    }

    /// The operation in progress in a lane has ended.
    ///
    /// - Returns: the operation that begins now, if one has waited.
    package mutating func end(_ lane: KeyLane) -> Operation? {
        guard var waiting = lanes.removeValue(forKey: lane), let next = waiting.first else { return nil }
        waiting.removeFirst()
        lanes[lane] = waiting
        waitingCount -= 1
        return next
    }

    /// Drops a lane's running and queued operations because their connection is being closed.
    package mutating func abandon(_ lane: KeyLane) {
        guard let waiting = lanes.removeValue(forKey: lane) else { return }
        waitingCount -= waiting.count
    }
}
