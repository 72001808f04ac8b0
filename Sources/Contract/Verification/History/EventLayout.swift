/// The text between the values of earlier events, such as `, :process `.
///
/// The events of a file mostly have the same fields in the same order. So one comparison of 16 bytes replaces reading a name.
struct EventLayout {
    /// What a field is for.
    enum Field: Equatable {
        case process, type, function, value, time, index, key
        /// One of the ``HistoryNotes/skippedFields``. One that is no remark may hold the value under another name.
        case skipped(place: UInt8, isRemark: Bool)

        /// A bit that no other field has.
        @inline(__always)
        var bit: UInt64 {
            switch self {
            case .process: 1
            case .type: 2
            case .function: 4
            case .value: 8
            case .time: 16
            case .index: 32
            case .key: 64
            case .skipped(let place, _): 256 &<< UInt64(place)
            }
        }
    }

    fileprivate typealias Words = (low: UInt64, high: UInt64)

    /// The text before a value. At first it matches nothing.
    private struct Lead {
        var bytes: Words = (1, 1)
        var mask: Words = (0, 0)
        var length: UInt8 = 0
        var field = Field.value
    }

    private var leads = [Lead](repeating: Lead(), count: 16)

    /// Moves to the value of the event's field with this number, if the text before it is the one that was remembered.
    @inline(__always)
    func skipLead(_ number: Int, _ scanner: inout TokenScanner) -> Field? {
        let lead = leads[number & 15]
        guard let bytes = scanner.sixteenBytes, bytes.low & lead.mask.low == lead.bytes.low,
            bytes.high & lead.mask.high == lead.bytes.high
        else { return nil }
        scanner.place &+= Int(lead.length)
        return lead.field
    }

    /// Remembers the text between two places as the lead of a field.
    mutating func remember(_ field: Field, _ number: Int, from start: TokenScanner, to end: TokenScanner) {
        let length = end.place - start.place
        // Without a separator at its end, the text would also match the start of a longer name.
        let last = end.bytes[end.place - 1]
        guard length <= 16, start.line == end.line, let bytes = start.sixteenBytes,
            last == UInt8(ascii: " ") || (end.isJSON && last == UInt8(ascii: ":"))
        else { return }
        let mask: Words = (~(UInt64.max << (8 * length)), ~(UInt64.max << max(0, 8 * length - 64)))
        leads[number & 15] = Lead(
            bytes: (bytes.low & mask.low, bytes.high & mask.high), mask: mask, length: UInt8(length), field: field)
    }
}

extension TokenScanner {
    /// The next bytes, the first one lowest; nil near the end.
    @inline(__always)
    fileprivate var sixteenBytes: EventLayout.Words? {
        guard place &+ 16 <= bytes.count else { return nil }
        let raw = UnsafeRawBufferPointer(bytes)
        return (
            raw.loadUnaligned(fromByteOffset: place, as: UInt64.self).littleEndian,
            raw.loadUnaligned(fromByteOffset: place &+ 8, as: UInt64.self).littleEndian
        )
    }
}
