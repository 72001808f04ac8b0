import Synchronization

/// A value that several threads read and change.
final class Guarded<Value: Sendable>: Sendable {
    private let stored: Mutex<Value>

    init(_ value: Value) { stored = Mutex(value) }

    /// A copy of the value. It has no setter, which would let another thread write between a read and its write-back.
    var value: Value { stored.withLock { $0 } }

    func set(_ value: Value) { stored.withLock { $0 = value } }

    /// Changes the value under the lock. The closure must not use this object.
    func update(_ change: (inout Value) throws -> Void) rethrows { try stored.withLock { try change(&$0) } }
}
