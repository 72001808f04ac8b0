/// MurmurHash3 (Appleby 2011), the forms x86_32 and x64_128.
public enum MurmurHash3 {
    /// The 32-bit hash of `bytes`.
    public static func hash32(_ bytes: UnsafeRawBufferPointer, seed: UInt32 = 0) -> UInt32 {
        func scrambled(_ word: UInt32) -> UInt32 { (word &* 0xCC9E_2D51).rotatedLeft(15) &* 0x1B87_3593 }
        var hash = seed
        let whole = bytes.count & ~3
        for offset in stride(from: 0, to: whole, by: 4) {
            hash = (hash ^ scrambled(bytes.word32(at: offset))).rotatedLeft(13) &* 5 &+ 0xE654_6B64
        }
        hash ^= scrambled(UInt32(truncatingIfNeeded: bytes.tail(from: whole)))
        hash ^= UInt32(truncatingIfNeeded: bytes.count)
        hash = (hash ^ (hash >> 16)) &* 0x85EB_CA6B
        hash = (hash ^ (hash >> 13)) &* 0xC2B2_AE35
        return hash ^ (hash >> 16)
    }

    /// The 128-bit hash of `bytes`, as two words.
    public static func hash128(_ bytes: UnsafeRawBufferPointer, seed: UInt32 = 0) -> (UInt64, UInt64) {
        let (factor1, factor2): (UInt64, UInt64) = (0x87C3_7B91_1142_53D5, 0x4CF5_AD43_2745_937F)
        func first(_ word: UInt64) -> UInt64 { (word &* factor1).rotatedLeft(31) &* factor2 }
        func second(_ word: UInt64) -> UInt64 { (word &* factor2).rotatedLeft(33) &* factor1 }
        var (low, high) = (UInt64(seed), UInt64(seed))
        let whole = bytes.count & ~15
        for offset in stride(from: 0, to: whole, by: 16) {
            low = ((low ^ first(bytes.word64(at: offset))).rotatedLeft(27) &+ high) &* 5 &+ 0x52DC_E729
            high = ((high ^ second(bytes.word64(at: offset + 8))).rotatedLeft(31) &+ low) &* 5 &+ 0x3849_5AB5
        }
        if whole + 8 < bytes.count { high ^= second(bytes.tail(from: whole + 8)) }
        low ^= first(bytes.tail(from: whole))
        low ^= UInt64(bytes.count)
        high ^= UInt64(bytes.count)
        low &+= high
        high &+= low
        low = finished(low)
        high = finished(high)
        low &+= high
        return (low, high &+ low)
    }

    private static func finished(_ word: UInt64) -> UInt64 {
        var mixed = (word ^ (word >> 33)) &* 0xFF51_AFD7_ED55_8CCD
        mixed = (mixed ^ (mixed >> 33)) &* 0xC4CE_B9FE_1A85_EC53
        return mixed ^ (mixed >> 33)
    }
}
