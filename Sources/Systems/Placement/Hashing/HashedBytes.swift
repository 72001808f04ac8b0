/// The input of hash functions as little-endian words of any alignment.
extension UnsafeRawBufferPointer {
    @inline(__always)
    func word64(at offset: Int) -> UInt64 {
        UInt64(littleEndian: loadUnaligned(fromByteOffset: offset, as: UInt64.self))
    }

    @inline(__always)
    func word32(at offset: Int) -> UInt32 {
        UInt32(littleEndian: loadUnaligned(fromByteOffset: offset, as: UInt32.self))
    }

    /// The bytes from `offset` on, eight at most, as the low bytes of a word.
    func tail(from offset: Int) -> UInt64 {
        var word: UInt64 = 0
        for index in 0..<Swift.min(8, count - offset) { word |= UInt64(self[offset + index]) << UInt64(8 * index) }
        return word
    }
}

extension FixedWidthInteger where Self: UnsignedInteger {
    @inline(__always)
    func rotatedLeft(_ distance: Self) -> Self { (self &<< distance) | (self &>> (Self(Self.bitWidth) &- distance)) }
}

/// The output function of splitmix64 (Steele, Lea & Flood, OOPSLA 2014): a bijection in which every input bit flips
/// about half of the output bits.
public enum SplitMix {
    /// The step of the generator's state at each draw.
    public static var step: UInt64 {
        @inlinable get { 0x9E37_79B9_7F4A_7C15 }
    }

    /// The word, mixed.
    @inlinable
    public static func mix(_ word: UInt64) -> UInt64 {
        var mixed = word
        mixed = (mixed ^ (mixed >> 30)) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ (mixed >> 27)) &* 0x94D0_49BB_1331_11EB
        return mixed ^ (mixed >> 31)
    }

    /// Maps a word to `0..<bound` by taking the high word of the product. The bias is at most `bound` · 2⁻⁶⁴.
    @inlinable
    public static func reduce(_ word: UInt64, below bound: UInt64) -> UInt64 {
        word.multipliedFullWidth(by: bound).high
    }
}
