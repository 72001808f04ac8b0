import Glibc

/// MD5 (Rivest, RFC 1321), because ketama uses it. It isn't used for security.
public enum MD5 {
    /// The digest as four little-endian words: A, B, C and D of the RFC.
    public typealias Digest = (a: UInt32, b: UInt32, c: UInt32, d: UInt32)

    /// The RFC's table T: the integer part of 2³² · |sin(i)|, i in radians.
    private static let sines: [UInt32] = (1...64).map { UInt32(abs(sin(Double($0))) * 4_294_967_296) }
    private static let shifts: [[UInt32]] = [[7, 12, 17, 22], [5, 9, 14, 20], [4, 11, 16, 23], [6, 10, 15, 21]]

    /// The digest of `bytes`.
    public static func digest(_ bytes: UnsafeRawBufferPointer) -> Digest {
        var state: Digest = (0x6745_2301, 0xEFCD_AB89, 0x98BA_DCFE, 0x1032_5476)
        let whole = bytes.count & ~63
        for offset in stride(from: 0, to: whole, by: 64) { absorb(bytes, at: offset, into: &state) }
        // Pad with a one bit, zeros and the length in bits, which takes one or two blocks.
        var last = [UInt8](repeating: 0, count: bytes.count - whole < 56 ? 64 : 128)
        for index in whole..<bytes.count { last[index - whole] = bytes[index] }
        last[bytes.count - whole] = 0x80
        let bits = UInt64(bytes.count) &* 8
        for index in 0..<8 { last[last.count - 8 + index] = UInt8(truncatingIfNeeded: bits >> UInt64(8 * index)) }
        last.withUnsafeBytes { last in
            for offset in stride(from: 0, to: last.count, by: 64) { absorb(last, at: offset, into: &state) }
        }
        return state
    }

    private static func absorb(_ bytes: UnsafeRawBufferPointer, at offset: Int, into state: inout Digest) {
        let sines = sines
        let shifts = shifts
        var (a, b, c, d) = state
        for step in 0..<64 {
            let mixed: UInt32
            let word: Int
            switch step >> 4 {
            case 0: (mixed, word) = ((b & c) | (~b & d), step)
            case 1: (mixed, word) = ((d & b) | (~d & c), (5 * step + 1) & 15)
            case 2: (mixed, word) = (b ^ c ^ d, (3 * step + 5) & 15)
            default: (mixed, word) = (c ^ (b | ~d), (7 * step) & 15)
            }
            let sum = a &+ mixed &+ sines[step] &+ bytes.word32(at: offset + 4 * word)
            (a, d, c, b) = (d, c, b, b &+ sum.rotatedLeft(shifts[step >> 4][step & 3]))
        }
        state = (state.a &+ a, state.b &+ b, state.c &+ c, state.d &+ d)
    }
}
