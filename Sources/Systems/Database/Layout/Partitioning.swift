import ByteCoding

/// Gives each key a position. A partition is a range of positions.
enum Partitioning: String, CaseIterable, Sendable {
    case hash, range

    /// The position of a plain key: its hash, or its first eight bytes.
    func position(of key: UnsafeRawBufferPointer) -> UInt64 {
        guard self == .range else { return (stableHash(key) &* 0x9E37_79B9_7F4A_7C15) }
        return (0..<8).reduce(0) { $0 << 8 | UInt64($1 < key.count ? key[$1] : 0) }
    }

    func position(of key: Bytes) -> UInt64 { key.withUnsafeBytes { position(of: $0) } }

    /// The position of a transaction's key. The hash reverses the bits, so that eight partitions are the remainders by 8.
    func position(ofRow key: Int64) -> UInt64 {
        var bits = UInt64(bitPattern: key)
        guard self == .hash else { return bits }
        bits = bits >> 1 & 0x5555_5555_5555_5555 | (bits & 0x5555_5555_5555_5555) << 1
        bits = bits >> 2 & 0x3333_3333_3333_3333 | (bits & 0x3333_3333_3333_3333) << 2
        bits = bits >> 4 & 0x0F0F_0F0F_0F0F_0F0F | (bits & 0x0F0F_0F0F_0F0F_0F0F) << 4
        return bits.byteSwapped
    }

    /// The smallest plain key with a position, under ``range``.
    static func firstKey(at position: UInt64) -> Bytes {
        let length = 8 - position.trailingZeroBitCount / 8
        return Bytes((0..<length).map { UInt8(truncatingIfNeeded: position >> UInt64(56 - 8 * $0)) })
    }
}
