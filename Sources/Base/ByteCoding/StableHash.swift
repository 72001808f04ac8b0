/// A 64-bit multiply-and-fold hash with fixed constants, eight bytes per step. It is the same in every process, so hash
/// order agrees across replicas and replays.
@inlinable
public func stableHash(_ region: UnsafeRawBufferPointer) -> UInt64 {
    var hash = 0x9E37_79B9_7F4A_7C15 ^ UInt64(region.count)
    var offset = 0
    if region.count >= 64 { (hash, offset) = (foldBlocks(of: region, into: hash), region.count & ~31) }
    while offset + 8 <= region.count {
        hash = multiplyAndFold(hash ^ region.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
        offset += 8
    }
    var rest: UInt64 = 0
    if region.count >= 8 {
        // The same number as below, without a loop whose length is hard to predict.
        let last = region.loadUnaligned(fromByteOffset: region.count - 8, as: UInt64.self).bigEndian
        rest = last & ~(.max &<< (8 &* (region.count &- offset)))
    } else {
        for byte in region { rest = rest << 8 | UInt64(byte) }
    }
    return multiplyAndFold(multiplyAndFold(hash ^ rest) ^ 0xD6E8_FEB8_6659_FD93)
}

/// Folds in all whole blocks of 32 bytes. Four independent chains let the processor overlap the multiplications.
@usableFromInline @inline(never) @_effects(releasenone)
func foldBlocks(of region: UnsafeRawBufferPointer, into hash: UInt64) -> UInt64 {
    var lanes = (hash, hash &+ 1, hash &+ 2, hash &+ 3)
    for block in 0..<region.count / 32 {
        let words = region.loadUnaligned(fromByteOffset: 32 &* block, as: (UInt64, UInt64, UInt64, UInt64).self)
        lanes = (
            multiplyAndFold(lanes.0 ^ words.0), multiplyAndFold(lanes.1 ^ words.1),
            multiplyAndFold(lanes.2 ^ words.2), multiplyAndFold(lanes.3 ^ words.3)
        )
    }
    return multiplyAndFold(multiplyAndFold(multiplyAndFold(multiplyAndFold(lanes.0) ^ lanes.1) ^ lanes.2) ^ lanes.3)
}

@inlinable
func multiplyAndFold(_ value: UInt64) -> UInt64 {
    let product = value.multipliedFullWidth(by: 0xA076_1D64_78BD_642F)
    return product.high ^ product.low
}
