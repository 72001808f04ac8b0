/// CRC-16/XMODEM, with which Redis Cluster finds a key's slot.
public enum CRC16 {
    /// The checksum of `bytes`.
    @inlinable
    public static func hash(_ bytes: UnsafeRawBufferPointer) -> UInt16 {
        var checksum: UInt16 = 0
        for byte in bytes {
            checksum ^= UInt16(byte) << 8
            for _ in 0..<8 { checksum = checksum & 0x8000 != 0 ? (checksum << 1) ^ 0x1021 : checksum << 1 }
        }
        return checksum
    }

    /// The checksum of a key's hash tag, as defined by the Redis Cluster specification: the text between the first `{`
    /// and the next `}`. If that is empty or missing, the whole key is used. Keys with the same tag share a slot.
    @inlinable
    public static func hashOfKey(_ bytes: UnsafeRawBufferPointer) -> UInt16 {
        guard let open = bytes.firstIndex(of: UInt8(ascii: "{")),
            let close = bytes[(open + 1)...].firstIndex(of: UInt8(ascii: "}")), close > open + 1
        else { return hash(bytes) }
        return hash(UnsafeRawBufferPointer(rebasing: bytes[(open + 1)..<close]))
    }
}
