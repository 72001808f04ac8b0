import ByteCoding
import KeySlots
import RESP

/// A server of Redis.
struct RedisNode: Sendable {
    /// Its position among the trial's addresses, or that of the first if it isn't among them.
    let server: Int
    let endpoint: Endpoint
}

/// Which primary has which key.
struct RedisMap: Sendable {
    static let slotCount = 16_384

    var primaries: [RedisNode]
    /// Each slot's position in ``primaries``; empty if there is one primary for all keys.
    var slots: [UInt16] = []

    init(primary: RedisNode) { primaries = [primary] }

    /// Reads the answer to `CLUSTER SLOTS`; nil if it names no primary. A slot without one goes to the first, which says so.
    init?(slots answer: RESPValue, node: (_ host: String, _ port: Int64) -> RedisNode?) {
        guard case .array(let ranges) = answer else { return nil }
        (primaries, slots) = ([], Array(repeating: 0, count: Self.slotCount))
        for case .array(let range) in ranges where range.count > 2 {
            guard case (.integer(let first), .integer(let last), .array(let address)) = (range[0], range[1], range[2]),
                0 <= first, first <= last, last < Self.slotCount, case .integer(let port)? = address.dropFirst().first,
                let primary = node(address[0].text ?? "", port)
            else { continue }
            assign(Int(first)...Int(last), to: primary)
        }
        if primaries.isEmpty { return nil }
    }

    mutating func assign(_ range: ClosedRange<Int>, to primary: RedisNode) {
        let place = primaries.firstIndex { $0.endpoint.address == primary.endpoint.address } ?? primaries.count
        if place == primaries.count { primaries.append(primary) }
        for slot in range { slots[slot] = UInt16(truncatingIfNeeded: place) }
    }

    /// The position of a key's primary.
    func place(of key: Bytes) -> Int {
        slots.isEmpty ? 0 : Int(slots[Int(key.withUnsafeBytes(Self.checksum)) % Self.slotCount])
    }

    private static let checksums = (0...UInt8.max).map { withUnsafeBytes(of: $0, CRC16.hash) }

    /// The same as `CRC16.hashOfKey`, a byte at a time.
    static func checksum(_ key: UnsafeRawBufferPointer) -> UInt16 {
        let table = checksums
        var sum: UInt16 = 0
        for byte in key {
            if byte == UInt8(ascii: "{") { return CRC16.hashOfKey(key) }
            sum = sum << 8 ^ table[Int(UInt8(sum >> 8) ^ byte)]
        }
        return sum
    }
}

extension RESPValue {
    /// The text of a string; nil for anything else.
    var text: String? {
        switch self {
        case .bulk(let bytes), .simple(let bytes): bytes.text
        default: nil
        }
    }

    /// The elements of an array; empty for anything else.
    var elements: [RESPValue] { if case .array(let elements) = self { elements } else { [] } }
}
