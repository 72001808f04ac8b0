import ByteCoding

/// A watch of one key of etcd.
final class EtcdWatch {
    /// A change of the key.
    struct Event {
        let isDeletion: Bool
        let key: Bytes
        let revision: UInt64
        let value: Bytes
    }

    let key: Bytes
    /// The first revision that it has yet to report.
    var revision: UInt64
    let work: Pending
    let onEvent: (Event) -> Void
    /// Runs in place of a failure if the server no longer has that revision. It gets the oldest one that is left.
    var onCompaction: ((UInt64) -> Void)?
    /// The server's ID for it; nil until the server has created it.
    var id: UInt64?
    var isCancelled = false

    init(_ key: Bytes, from revision: UInt64, _ work: Pending, onEvent: @escaping (Event) -> Void) {
        (self.key, self.revision, self.work, self.onEvent) = (key, revision, work, onEvent)
    }
}
