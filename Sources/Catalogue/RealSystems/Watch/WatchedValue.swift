import ByteCoding

/// The value of a write to a watched key: the write's number in 8 bytes, and then padding.
struct WatchedValue: Equatable, Sendable {
    private static let padding = UInt8(ascii: ".")

    let number: UInt64
    /// The length in bytes.
    let count: Int

    init(number: UInt64, count: Int) { (self.number, self.count) = (number, max(8, count)) }

    /// Returns nil if the bytes are no such value.
    init?(_ bytes: Bytes) {
        guard bytes.count >= 8, bytes.withUnsafeBytes({ $0.dropFirst(8).allSatisfy { $0 == Self.padding } }) else {
            return nil
        }
        self.init(number: (0..<8).reduce(0) { $0 << 8 | UInt64(bytes[$1]) }, count: bytes.count)
    }

    var bytes: Bytes {
        Bytes(withUnsafeBytes(of: number.bigEndian) { Array($0) } + repeatElement(Self.padding, count: count - 8))
    }
}
