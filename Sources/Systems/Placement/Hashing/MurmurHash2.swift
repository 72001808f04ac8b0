/// MurmurHash2 (Appleby 2008), the form for 32 bits and MurmurHash64A.
public enum MurmurHash2 {
    /// The 32-bit hash of `bytes`.
    public static func hash32(_ bytes: UnsafeRawBufferPointer, seed: UInt32 = 0) -> UInt32 {
        let factor: UInt32 = 0x5BD1_E995
        var hash = seed ^ UInt32(truncatingIfNeeded: bytes.count)
        let whole = bytes.count & ~3
        for offset in stride(from: 0, to: whole, by: 4) {
            var word = bytes.word32(at: offset) &* factor
            word = (word ^ (word >> 24)) &* factor
            hash = (hash &* factor) ^ word
        }
        if whole < bytes.count {
            hash = (hash ^ UInt32(truncatingIfNeeded: bytes.tail(from: whole))) &* factor
        }
        hash = (hash ^ (hash >> 13)) &* factor
        return hash ^ (hash >> 15)
    }

    /// The 64-bit hash of `bytes`.
    public static func hash64(_ bytes: UnsafeRawBufferPointer, seed: UInt64 = 0) -> UInt64 {
        let factor: UInt64 = 0xC6A4_A793_5BD1_E995
        var hash = seed ^ (UInt64(bytes.count) &* factor)
        let whole = bytes.count & ~7
        for offset in stride(from: 0, to: whole, by: 8) {
            var word = bytes.word64(at: offset) &* factor
            word = (word ^ (word >> 47)) &* factor
            hash = (hash ^ word) &* factor
        }
        if whole < bytes.count { hash = (hash ^ bytes.tail(from: whole)) &* factor }
        hash = (hash ^ (hash >> 47)) &* factor
        return hash ^ (hash >> 47)
    }
}
