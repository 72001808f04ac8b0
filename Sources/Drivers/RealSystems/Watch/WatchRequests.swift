import Watching
import ByteCoding

/// The requests of a client that writes or watches keys, on one connection.
protocol WatchRequests {
    /// Writes a key. `then` gets the revision of the write.
    func write(_ key: Int, _ value: Bytes, _ work: Pending, then: @escaping (UInt64) -> Void)
    /// Reports the changes of a key after a revision, until the work fails.
    func watch(_ key: Int, after revision: UInt64, _ work: Pending, deliver: @escaping (WatchDelivery) -> Void)
    /// Looks for a change that the server should have told of, if its guarantees allow that. It finishes the work.
    func probe(_ key: Int, _ work: Pending, deliver: @escaping (WatchDelivery) -> Void)
}
