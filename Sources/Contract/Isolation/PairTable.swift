/// A hash table from pairs of integers to places, with linear probing. It takes a fraction of a `Dictionary`'s time.
struct PairTable: Sendable {
    private struct Slot {
        var second: Int64 = 0
        var first: Int32 = 0
        /// Negative in an empty slot.
        var place: Int32 = -1
    }

    private var slots: [Slot]
    private var count = 0

    init(capacity: Int = 8) {
        slots = Array(repeating: Slot(), count: 1 << (Int.bitWidth - (2 * max(capacity, 8)).leadingZeroBitCount))
    }

    subscript(first: Int32, second: Int64) -> Int32? {
        let place = slots[position(of: (first, second))].place
        return place < 0 ? nil : place
    }

    /// Adds a pair unless it is there, in which case its place is returned.
    mutating func insert(_ place: Int32, at pair: (Int32, Int64)) -> Int32? {
        let position = position(of: pair)
        guard slots[position].place < 0 else { return slots[position].place }
        slots[position] = Slot(second: pair.1, first: pair.0, place: place)
        count += 1
        if 2 * count > slots.count { grow() }
        return nil
    }

    private func position(of pair: (Int32, Int64)) -> Int {
        // The finaliser of SplitMix64.
        var hash = UInt64(bitPattern: pair.1) &+ UInt64(truncatingIfNeeded: pair.0) &* 0x9E37_79B9_7F4A_7C15
        hash = (hash ^ hash >> 30) &* 0xBF58_476D_1CE4_E5B9
        hash = (hash ^ hash >> 27) &* 0x94D0_49BB_1331_11EB
        let mask = slots.count - 1
        var position = Int(truncatingIfNeeded: hash ^ hash >> 31) & mask
        while slots[position].place >= 0, slots[position].first != pair.0 || slots[position].second != pair.1 {
            position = (position + 1) & mask
        }
        return position
    }

    private mutating func grow() {
        let old = slots
        slots = Array(repeating: Slot(), count: 2 * old.count)
        for slot in old where slot.place >= 0 { slots[position(of: (slot.first, slot.second))] = slot }
    }
}
