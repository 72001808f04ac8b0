import Workload

/// Mutates inputs at random, deterministically for a seed.
struct InputMutator {
    private var random: SeededGenerator
    /// Boundary values that often expose parser bugs.
    private static let numbers: [UInt64] = [
        0, 1, 0x7F, 0x80, 0xFF, 0x7FFF, 0xFFFF, 0x7FFF_FFFF, 0x8000_0000, 0xFFFF_FFFF, 1 << 56, .max >> 1, .max - 1,
        .max,
    ]
    private static let words = [
        "0", "-1", "1e999", "9223372036854775808", ",", ":", "\"", "\\", "\n", "\r\n", " ", "[", "]", "{", "}",
        "*1\r\n",
        "$-1\r\n", "\u{301}", "&a", "*a", "|", "nil",
    ].map { Array($0.utf8) }

    init(seed: UInt64) { random = SeededGenerator(seed: seed) }

    /// Mutates `input` in one to four places, possibly splicing in parts of `others`.
    mutating func mutated(_ input: [UInt8], others: [[UInt8]]) -> [UInt8] {
        var bytes = input
        for _ in 0...random.below(4) { change(&bytes, others[random.below(others.count)]) }
        return bytes
    }

    private mutating func change(_ bytes: inout [UInt8], _ other: [UInt8]) {
        let place = random.below(bytes.count + 1)
        switch random.below(8) {
        case 0 where place < bytes.count: bytes[place] ^= 1 << UInt8(random.below(8))
        case 1 where place < bytes.count: bytes[place] = UInt8(truncatingIfNeeded: random.next())
        case 2: bytes.removeSubrange(place..<place + random.below(bytes.count - place + 1))
        case 3: bytes.insert(contentsOf: Self.words[random.below(Self.words.count)], at: place)
        case 4: putNumber(&bytes, at: place)
        case 5:
            let start = random.below(other.count + 1)
            let end = start + random.below(min(other.count - start, 256) + 1)
            bytes.insert(contentsOf: other[start..<end], at: place)
        case 6:
            let end = place + random.below(min(bytes.count - place, 64) + 1)
            let part = Array(bytes[place..<end])
            for _ in 0...random.below(8) { bytes.insert(contentsOf: part, at: place) }
        default: bytes.removeLast(bytes.count - place)
        }
    }

    private mutating func putNumber(_ bytes: inout [UInt8], at place: Int) {
        let number = Self.numbers[random.below(Self.numbers.count)]
        let width = min(1 << random.below(4), bytes.count - place)
        for offset in 0..<width { bytes[place + offset] = UInt8(truncatingIfNeeded: number >> UInt64(8 * offset)) }
    }
}
