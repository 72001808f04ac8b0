import ByteCoding

/// The value of a write to a watched key: the write's number in 8 bytes, and then padding that depends on it.
package struct WatchedValue: Equatable, Sendable {
    package let number: UInt64
    /// The length in bytes.
    package let count: Int

    private var padding: UInt8 { UInt8(1 + number % 251) }

    package init(number: UInt64, count: Int) { (self.number, self.count) = (number, max(8, count)) }

    /// Returns nil if the bytes are no such value.
    package init?(_ bytes: Bytes) {
        guard bytes.count >= 8 else { return nil }
        self.init(number: (0..<8).reduce(0) { $0 << 8 | UInt64(bytes[$1]) }, count: bytes.count)
        let padding = padding
        guard bytes.withUnsafeBytes({ $0.dropFirst(8).allSatisfy { $0 == padding } }) else { return nil }
    }

    package var bytes: Bytes {
        Bytes(withUnsafeBytes(of: number.bigEndian) { Array($0) } + repeatElement(padding, count: count - 8))
    }
}
