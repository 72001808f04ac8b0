/// The hash functions that keys can be hashed with. Each matches its reference implementation, so that placements can
/// be compared with those of other programs.
public enum KeyHash: String, Sendable, CaseIterable {
    /// ``XXHash64``.
    case xxhash64
    /// MurmurHash64A.
    case murmur2
    /// MurmurHash2 with 32 bits.
    case murmur2Short = "murmur2-32"
    /// The first half of MurmurHash3_x64_128.
    case murmur3
    /// MurmurHash3_x86_32.
    case murmur3Short = "murmur3-32"
    /// The first eight bytes of the digest, little-endian. Ketama takes the lower half.
    case md5
    /// FNV-1a with 64 bits.
    case fnv1a
    /// FNV-1a with 32 bits.
    case fnv1aShort = "fnv1a-32"
    /// SipHash-2-4 with the key 0.
    case siphash
    /// CRC-16 of a key or of its tag, as in Redis Cluster.
    case crc16
    /// MurmurHash2 with the seed of Kafka's default partitioner, and without the sign bit.
    case kafka

    /// The hash of `bytes` with seed 0, if the function has one and isn't Kafka's.
    public func hash(_ bytes: UnsafeRawBufferPointer) -> UInt64 {
        switch self {
        case .xxhash64: return XXHash64.hash(bytes)
        case .murmur2: return MurmurHash2.hash64(bytes)
        case .murmur2Short: return UInt64(MurmurHash2.hash32(bytes))
        case .murmur3: return MurmurHash3.hash128(bytes).0
        case .murmur3Short: return UInt64(MurmurHash3.hash32(bytes))
        case .md5:
            let digest = MD5.digest(bytes)
            return UInt64(digest.b) << 32 | UInt64(digest.a)
        case .fnv1a: return FNV1a.hash64(bytes)
        case .fnv1aShort: return UInt64(FNV1a.hash32(bytes))
        case .siphash: return SipHash.hash(bytes)
        case .kafka: return UInt64(MurmurHash2.hash32(bytes, seed: 0x9747_B28C) & 0x7FFF_FFFF)
        case .crc16: return UInt64(CRC16.hashOfKey(bytes))
        }
    }

    /// The hash of the UTF-8 bytes of `text`.
    public func hash(_ text: String) -> UInt64 {
        var text = text
        return text.withUTF8 { hash(UnsafeRawBufferPointer($0)) }
    }
}
