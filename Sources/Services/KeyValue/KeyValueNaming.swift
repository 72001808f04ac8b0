import ProtocolKit
import ByteCoding
import Verification
import Workload

/// How a load names keys and marks values, so that a judge can tell which write a read saw.
///
/// Keys are `k`, `c` or `l` (registers, counters, lists: kinds of operation that would spoil each other's values don't
/// share keys) and a decimal number. On servers that hold others' data a prefix goes first, which ends in a colon. A
/// written value begins with its identity in 16 hexadecimal digits, followed by padding. If there is room, it ends with
/// a seal of its identity, so that the head of one value with the tail of another is foreign.
enum KeyValueNaming {
    enum Space: UInt8, CaseIterable, Sendable {
        case register = 0x6B
        case counter = 0x63
        case list = 0x6C
    }

    static let identityBytes = 16
    private static let sealBytes = 4
    static let filling: UInt8 = 0x2E
    private static let eightFillings: UInt64 = 0x2E2E_2E2E_2E2E_2E2E

    static func key(_ space: Space, _ number: Int, prefix: [UInt8] = []) -> Bytes {
        var name: [UInt8] = []
        name.reserveCapacity(prefix.count + 12)
        appendKey(space, number, prefix: prefix, to: &name)
        return Bytes(name)
    }

    static func appendKey(_ space: Space, _ number: Int, prefix: [UInt8] = [], to text: inout [UInt8]) {
        precondition(number >= 0, "keys count from 0")
        text.append(contentsOf: prefix)
        text.append(space.rawValue)
        var power = 1
        while power <= number / 10 { power *= 10 }
        while power > 0 {
            text.append(0x30 + UInt8(number / power % 10))
            power /= 10
        }
    }

    /// A key's number in histories, with a separate range per key space; nil if no load generates the key.
    static func number(of key: Bytes) -> UInt32? {
        var start = key.count
        while start > 0, key[start - 1] != UInt8(ascii: ":") { start -= 1 }
        return number(ofName: key[start..<key.count])
    }

    private static func number(ofName key: Bytes) -> UInt32? {
        guard key.count > 1, let space = Space(rawValue: key[0]) else { return nil }
        var number: UInt32 = 0
        for offset in 1..<key.count {
            let digit = key[offset] &- 0x30
            guard digit <= 9, number < 100_000_000 else { return nil }
            number = number * 10 + UInt32(digit)
        }
        return number + base(of: space)
    }

    /// The number of a load's key in histories; nil if it is out of range.
    static func number(_ space: Space, _ number: Int) -> UInt32? {
        number >= 0 && number < Int(perSpace) ? UInt32(number) + base(of: space) : nil
    }

    /// The space of a key's number in histories, and its number in that space.
    static func place(of number: UInt32) -> (space: Space, number: Int) {
        (number < perSpace ? .register : isCounter(number) ? .counter : .list, Int(number % perSpace))
    }

    /// Whether a key's number is a counter's.
    static func isCounter(_ number: UInt32) -> Bool { number / perSpace == 1 }

    /// The size of each key space's range of numbers.
    private static let perSpace: UInt32 = 1_000_000_000

    private static func base(of space: Space) -> UInt32 {
        switch space {
        case .register: 0
        case .counter: perSpace
        case .list: 2 * perSpace
        }
    }

    /// A blank value from which all values of this size are copied.
    static func template(size: Int) -> [UInt8] {
        [UInt8](repeating: filling, count: max(size, identityBytes))
    }

    static func value(identity: UInt64, size: Int) -> Bytes {
        value(identity: identity, template: template(size: size))
    }

    /// The length of the value with an identity. It follows from the identity, so that a judge knows it too.
    static func length(of identity: UInt64, _ sizes: SizeDistribution) -> Int {
        if case .fixed(let size) = sizes { return max(size, identityBytes) }
        var random = SeededGenerator(seed: identity)
        return max(sizes.next(&random), identityBytes)
    }

    /// A copy of a template with an identity at its beginning.
    static func value(identity: UInt64, template: [UInt8]) -> Bytes {
        var value = template
        value.withUnsafeMutableBufferPointer { write(identity, into: $0) }
        return Bytes(value)
    }

    /// Four capital letters, which are neither digits of an identity nor padding.
    private static func seal(of identity: UInt64) -> UInt32 {
        (UInt32((identity &* 0x9E37_79B9_7F4A_7C15) >> 32) & 0x0F0F_0F0F + 0x4141_4141).littleEndian
    }

    /// Writes an identity at the beginning of a value, and its seal at the end.
    @inline(__always)
    static func write(_ identity: UInt64, into value: UnsafeMutableBufferPointer<UInt8>) {
        precondition(value.count >= identityBytes, "a value has room for its identity")
        let memory = UnsafeMutableRawBufferPointer(value)
        memory.storeBytes(of: hexadecimal(identity >> 32).bigEndian, as: UInt64.self)
        memory.storeBytes(of: hexadecimal(identity & 0xFFFF_FFFF).bigEndian, toByteOffset: 8, as: UInt64.self)
        guard value.count >= identityBytes + sealBytes else { return }
        memory.storeBytes(of: seal(of: identity), toByteOffset: value.count - sealBytes, as: UInt32.self)
    }

    /// The eight digits of 32 bits, the first one highest.
    private static func hexadecimal(_ bits: UInt64) -> UInt64 {
        // Each four bits move into a byte of their own. Adding 6 carries for 10 to 15, which become letters.
        var digits = (bits | bits << 16) & 0x0000_FFFF_0000_FFFF
        digits = (digits | digits << 8) & 0x00FF_00FF_00FF_00FF
        digits = (digits | digits << 4) & 0x0F0F_0F0F_0F0F_0F0F
        let letters = (digits &+ 0x0606_0606_0606_0606) >> 4 & 0x0101_0101_0101_0101
        return digits &+ 0x3030_3030_3030_3030 &+ letters &* 39
    }

    /// The identity of a value that was read; several pieces in a row are a list.
    ///
    /// - Parameter sizes: the load's sizes. A piece of another length than it was written with is foreign.
    static func identity(of value: Bytes, isCounter: Bool, sizes: SizeDistribution? = nil) -> UInt64 {
        value.withUnsafeBytes { region in
            if isCounter {
                guard let number = Int64(String(decoding: region, as: UTF8.self)), isCountable(number) else {
                    return ValueIdentity.foreign(digest: stableHash(region))
                }
                return ValueIdentity.integer(number)
            }
            // No load writes an empty value, and empty isn't the same as absent.
            guard !region.isEmpty else { return ValueIdentity.foreign(digest: 0) }
            var identity = ValueIdentity.absent
            var offset = 0
            while offset < region.count {
                guard let piece = hexadecimal(region, at: offset) else {
                    return ValueIdentity.foreign(digest: stableHash(region))
                }
                identity = ValueIdentity.appending(piece, to: identity)
                let start = offset
                offset += identityBytes
                while offset + 8 <= region.count,
                    region.loadUnaligned(fromByteOffset: offset, as: UInt64.self) == eightFillings
                { offset += 8 }
                while offset < region.count, region[offset] == filling { offset += 1 }
                if offset + sealBytes <= region.count,
                    region.loadUnaligned(fromByteOffset: offset, as: UInt32.self) == seal(of: piece)
                {
                    offset += sealBytes
                } else if offset - start >= identityBytes + sealBytes {
                    return ValueIdentity.foreign(digest: stableHash(region))
                }
                if let sizes, offset - start != length(of: piece, sizes) {
                    return ValueIdentity.foreign(digest: stableHash(region))
                }
            }
            return identity
        }
    }

    /// The identity of an integer that was read or answered.
    static func identity(ofInteger number: Int64) -> UInt64 {
        isCountable(number)
            ? ValueIdentity.integer(number) : ValueIdentity.foreign(digest: UInt64(bitPattern: number))
    }

    /// Whether a load's increments could have produced a number.
    private static func isCountable(_ number: Int64) -> Bool {
        number.magnitude < 1 << 60
    }

    /// The identity of a value that a load generated. Unlike a value that was read, only its leading digits need
    /// checking.
    static func identity(ofWritten value: Bytes) -> UInt64 {
        value.withUnsafeBytes { region in
            hexadecimal(region, at: 0) ?? ValueIdentity.foreign(digest: stableHash(region))
        }
    }

    private static func hexadecimal(_ region: UnsafeRawBufferPointer, at start: Int) -> UInt64? {
        guard region.count - start >= identityBytes else { return nil }
        var number: UInt64 = 0
        for offset in start..<(start + identityBytes) {
            let byte = region[offset]
            switch byte {
            case 0x30...0x39: number = number << 4 | UInt64(byte - 0x30)
            case 0x61...0x66: number = number << 4 | UInt64(byte - 0x57)
            default: return nil
            }
        }
        return ValueIdentity.isWritten(number) ? number : nil
    }
}
