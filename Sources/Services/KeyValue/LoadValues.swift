import ByteCoding
import ProtocolKit
import Verification
import Workload

/// The values of a load, for a driver whose servers take only small numbers or may cut a value short.
package struct LoadValues: Sendable {
    private static let serialBits: UInt64 = 36
    private static let firstSample: UInt64 = 1_000_000
    private static let loader = UInt64(KeyValueSource.loader + 1)

    private let sizes: SizeDistribution
    /// One for each user, and one for the values that are loaded before a run.
    private let slots: UInt64

    package init(_ options: WorkloadOptions, users: Int) {
        (sizes, slots) = (options.valueSize, UInt64(users) + 1)
    }

    /// A value like the load's that the load never writes.
    package func sample(_ number: Int) -> Bytes {
        value(Self.loader << Self.serialBits + Self.firstSample + UInt64(number))
    }

    /// The number with which ``sample(_:)`` gives a value; nil for any other value.
    static func sampleNumber(of value: Bytes) -> Int? {
        let identity = KeyValueNaming.identity(ofWritten: value)
        let first = loader << serialBits + firstSample
        return isPreloaded(identity) && identity >= first ? Int(identity - first) : nil
    }

    /// Whether a value was written beside the load, and not by one of its users.
    static func isPreloaded(_ identity: UInt64) -> Bool { identity >> serialBits == loader }

    /// A positive number for each value of the load, and 0 for any other.
    package func number(ofValue value: Bytes) -> UInt64 {
        number(ofIdentity: KeyValueNaming.identity(ofWritten: value))
    }

    /// The same for a value as a history names it.
    package func number(ofIdentity identity: UInt64) -> UInt64 {
        guard ValueIdentity.isWritten(identity) else { return 0 }
        let user = identity >> Self.serialBits
        return (identity & (1 << Self.serialBits - 1)) * slots + (user == Self.loader ? 0 : user)
    }

    /// The value with a number; nil if no load could have written it.
    package func value(ofNumber number: UInt64) -> Bytes? {
        let (serial, slot) = number.quotientAndRemainder(dividingBy: slots)
        guard (1..<1 << Self.serialBits).contains(serial) else { return nil }
        return value((slot == 0 ? Self.loader : slot) << Self.serialBits | serial)
    }

    /// Whether the bytes may be the start of a value whose end is missing.
    package func isCutShort(_ bytes: Bytes) -> Bool {
        guard bytes.count >= KeyValueNaming.identityBytes else { return true }
        let identity = KeyValueNaming.identity(ofWritten: bytes)
        return ValueIdentity.isWritten(identity) && bytes.count < KeyValueNaming.length(of: identity, sizes)
    }

    private func value(_ identity: UInt64) -> Bytes {
        KeyValueNaming.value(identity: identity, size: KeyValueNaming.length(of: identity, sizes))
    }
}
