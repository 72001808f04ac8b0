/// The counters of a histogram that aren't zero, in little more than a byte each.
///
/// A counter's first byte has three bits for how many counters were skipped before it, and five for its count. Where
/// all bits of a part are set, its number follows, in seven bits a byte.
struct PackedCounts: Sendable, Equatable, Sequence {
    private var bytes: [UInt8] = []

    private static let longGap = 7
    private static let largeCount: UInt64 = 31

    var isEmpty: Bool { bytes.isEmpty }

    /// Packs counters by rising index.
    struct Writer {
        private var bytes: [UInt8] = []
        private var next = 0

        mutating func append(_ count: UInt64, at index: Int) {
            let gap = index - next
            bytes.append(UInt8(Swift.min(gap, longGap)) << 5 | UInt8(Swift.min(count, largeCount)))
            if gap >= longGap { append(UInt64(gap)) }
            if count >= largeCount { append(count) }
            next = index + 1
        }

        private mutating func append(_ number: UInt64) {
            var rest = number
            while rest > 0x7F {
                bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
                rest >>= 7
            }
            bytes.append(UInt8(truncatingIfNeeded: rest))
        }

        /// The counters, without the spare room of a growing array.
        var finished: PackedCounts { PackedCounts(bytes: bytes.withUnsafeBufferPointer { Array($0) }) }
    }

    struct Iterator: IteratorProtocol {
        fileprivate let bytes: [UInt8]
        fileprivate var place = 0
        fileprivate var index = -1

        mutating func next() -> (index: Int, count: UInt64)? {
            guard place < bytes.count else { return nil }
            let (gap, count) = (Int(bytes[place] >> 5), UInt64(bytes[place]) & largeCount)
            place += 1
            index += (gap == longGap ? Int(number()) : gap) + 1
            return (index, count == largeCount ? number() : count)
        }

        private mutating func number() -> UInt64 {
            var (value, shift): (UInt64, UInt64) = (0, 0)
            while true {
                let byte = bytes[place]
                place += 1
                value |= UInt64(byte & 0x7F) &<< shift
                if byte < 0x80 { return value }
                shift += 7
            }
        }
    }

    func makeIterator() -> Iterator { Iterator(bytes: bytes) }

    /// The sums of both sets of counters; a sum that is too large stays at the largest count.
    func adding(_ other: PackedCounts) -> PackedCounts {
        guard !isEmpty, !other.isEmpty else { return isEmpty ? other : self }
        var writer = Writer()
        var theirs = other.makeIterator()
        var waiting = theirs.next()
        for (index, count) in self {
            while let earlier = waiting, earlier.index < index {
                writer.append(earlier.count, at: earlier.index)
                waiting = theirs.next()
            }
            guard let same = waiting, same.index == index else {
                writer.append(count, at: index)
                continue
            }
            writer.append(saturatingSum(count, same.count), at: index)
            waiting = theirs.next()
        }
        while let later = waiting {
            writer.append(later.count, at: later.index)
            waiting = theirs.next()
        }
        return writer.finished
    }
}
