/// SHA-1 (FIPS 180-4), by which Redis names scripts. Nothing here relies on its strength.
enum SHA1 {
    /// The digest as 40 hexadecimal digits.
    static func hexadecimal(of message: UnsafeRawBufferPointer) -> String {
        var bytes = Array(message) + [0x80] + repeatElement(0, count: (119 - message.count % 64) % 64)
        withUnsafeBytes(of: (UInt64(message.count) * 8).bigEndian) { bytes += $0 }
        var state: [UInt32] = [0x6745_2301, 0xEFCD_AB89, 0x98BA_DCFE, 0x1032_5476, 0xC3D2_E1F0]
        for start in stride(from: 0, to: bytes.count, by: 64) { compress(bytes[start..<start + 64], into: &state) }
        return state.map { String(0x1_0000_0000 + UInt64($0), radix: 16).dropFirst() }.joined()
    }

    private static func compress(_ block: ArraySlice<UInt8>, into state: inout [UInt32]) {
        func rotated(_ word: UInt32, _ bits: UInt32) -> UInt32 { word << bits | word >> (32 - bits) }
        var words = stride(from: block.startIndex, to: block.endIndex, by: 4).map { start in
            block[start..<start + 4].reduce(UInt32(0)) { $0 << 8 | UInt32($1) }
        }
        for t in 16..<80 { words.append(rotated(words[t - 3] ^ words[t - 8] ^ words[t - 14] ^ words[t - 16], 1)) }
        var (a, b, c, d, e) = (state[0], state[1], state[2], state[3], state[4])
        for t in 0..<80 {
            let mixed: UInt32 =
                switch t / 20 {
                case 0: ((b & c) | (~b & d)) &+ 0x5A82_7999
                case 1: (b ^ c ^ d) &+ 0x6ED9_EBA1
                case 2: ((b & c) | (d & (b | c))) &+ 0x8F1B_BCDC
                default: (b ^ c ^ d) &+ 0xCA62_C1D6
                }
            let next = rotated(a, 5) &+ mixed &+ e &+ words[t]
            (a, b, c, d, e) = (next, a, rotated(b, 30), c, d)
        }
        state = zip(state, [a, b, c, d, e]).map { $0 &+ $1 }
    }
}
