/// FNV-1a (Fowler, Noll & Vo; RFC 9923).
public enum FNV1a {
    /// The 32-bit hash of `bytes`.
    public static func hash32(_ bytes: UnsafeRawBufferPointer) -> UInt32 {
        bytes.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }
    }

    /// The 64-bit hash of `bytes`.
    public static func hash64(_ bytes: UnsafeRawBufferPointer) -> UInt64 {
        bytes.reduce(0xCBF2_9CE4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0000_0100_0000_01B3 }
    }
}
