import ByteCoding

/// A value of the key-value store.
struct DigestedValue: Sendable {
    var value: [UInt8]
    /// The item's part of the store's digest.
    var digest: UInt64 = 0

    /// Replaces the value, in place if the length is the same and the old one has no other reference.
    mutating func replace(with new: UnsafeRawBufferPointer) {
        if value.count == new.count {
            value.withUnsafeMutableBytes { $0.copyMemory(from: new) }
        } else {
            value = [UInt8](new)
        }
    }
}
