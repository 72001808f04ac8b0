import ByteCoding
import ProtocolKit

/// A key's value and its wall-clock expiry.
struct ExpiringValue: Hashable, Sendable {
    var value: Bytes
    /// Nanoseconds since 1970.
    var expiry: UInt64

    /// The expiry of a key that lasts until it is deleted.
    static let never = UInt64.max
}

/// The keys of a server. Each lasts until the server's wall clock has reached its expiry, as in Redis.
///
/// An expired key is removed when it is accessed. All expired keys are removed whenever the number of keys has doubled.
struct ExpiringKeys: Sendable {
    /// The maximum number of keys.
    static let limit = 1 << 20
    private static let firstSweep = 1 << 10
    /// The pause between two searches of a full table for expired keys.
    private static let sweepPause = UInt64.seconds(1)

    private var entries: [Bytes: ExpiringValue] = [:]
    private var sweepAt = Self.firstSweep
    private var nextSweep = UInt64(0)

    /// Number of keys, expired ones that weren't removed yet included.
    var count: Int { entries.count }

    /// A key's value and expiry; nil if there is no such key, or it has expired.
    mutating func value(of key: Bytes, at wall: UInt64) -> ExpiringValue? {
        guard let entry = entries[key] else { return nil }
        guard entry.expiry <= wall else { return entry }
        entries[key] = nil
        return nil
    }

    mutating func set(_ key: Bytes, _ entry: ExpiringValue) { entries[key] = entry }

    mutating func remove(_ key: Bytes) { entries[key] = nil }

    /// Whether one more key may be written.
    mutating func hasRoom(_ now: Now) -> Bool {
        guard entries.count >= sweepAt else { return true }
        guard entries.count < Self.limit || now.monotonic >= nextSweep else { return false }
        // The result doesn't depend on the dictionary's order.
        entries = entries.filter { $0.value.expiry > now.wall }
        sweepAt = min(max(Self.firstSweep, 2 * entries.count), Self.limit)
        nextSweep = now.monotonic + Self.sweepPause
        return entries.count < Self.limit
    }
}
