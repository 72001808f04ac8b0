import ProtocolKit
import ByteCoding

/// A hash table from byte strings to byte strings whose iteration order depends on its history alone, never on a
/// process: items lie densely in order of insertion, and an open-addressed index of positions finds them.
///
/// - Complexity: look-up, insertion and removal O(1) on average. A removed item's place is taken by the last.
struct KeyValueTable: Sendable {
    struct Item: Sendable {
        var hash: UInt64
        var key: Bytes
        var value: [UInt8]
        /// A digest of the item, cached for the table's owner.
        var digest: UInt64 = 0
    }

    private(set) var items: ContiguousArray<Item> = []
    /// Positions in `items` plus one; 0 is free. Its count is a power of two, at most 3/4 full. It is empty
    /// until the first insertion, since a store has many tables and the simulator makes many stores.
    private var index: ContiguousArray<UInt32> = []

    /// The position of a key, or nil.
    func find(_ key: UnsafeRawBufferPointer, hash: UInt64) -> Int? {
        guard !index.isEmpty else { return nil }
        let mask = index.count &- 1
        var slot = Int(truncatingIfNeeded: hash) & mask
        while index[slot] != 0 {
            let position = Int(index[slot]) &- 1
            if items[position].hash == hash, items[position].key.equals(key) { return position }
            slot = (slot &+ 1) & mask
        }
        return nil
    }

    /// Adds a key that isn't there.
    mutating func insert(_ key: UnsafeRawBufferPointer, hash: UInt64, value: [UInt8]) {
        if (items.count + 1) * 4 > index.count * 3 { rebuild(slots: max(8, index.count * 2)) }
        items.append(Item(hash: hash, key: Bytes(copying: key), value: value))
        place(position: items.count - 1)
    }

    /// Replaces the value at a position, in place if the length is the same and the old one has no other reference.
    mutating func replace(at position: Int, with value: UnsafeRawBufferPointer) {
        if items[position].value.count == value.count {
            items[position].value.withUnsafeMutableBytes { $0.copyMemory(from: value) }
        } else {
            items[position].value = [UInt8](value)
        }
    }

    /// Appends to the value at a position and returns its new length.
    mutating func append(at position: Int, _ value: UnsafeRawBufferPointer) -> Int {
        items[position].value.append(contentsOf: value)
        return items[position].value.count
    }

    /// Keeps a digest with the item at a position.
    mutating func keep(digest: UInt64, at position: Int) { items[position].digest = digest }

    /// Removes the item at a position.
    mutating func remove(at position: Int) {
        unplace(position: position)
        let last = items.count - 1
        if position != last {
            unplace(position: last)
            items.swapAt(position, last)
            items.removeLast()
            place(position: position)
        } else {
            items.removeLast()
        }
    }

    private mutating func place(position: Int) {
        let mask = index.count &- 1
        var slot = Int(truncatingIfNeeded: items[position].hash) & mask
        while index[slot] != 0 { slot = (slot &+ 1) & mask }
        index[slot] = UInt32(position + 1)
    }

    /// Frees a position's slot and closes the gap behind it (Knuth, volume 3, algorithm 6.4R).
    private mutating func unplace(position: Int) {
        let mask = index.count &- 1
        var free = Int(truncatingIfNeeded: items[position].hash) & mask
        while index[free] != UInt32(position + 1) { free = (free &+ 1) & mask }
        var slot = free
        while true {
            index[free] = 0
            repeat {
                slot = (slot &+ 1) & mask
                if index[slot] == 0 { return }
            } while !isBetween(home: Int(truncatingIfNeeded: items[Int(index[slot]) - 1].hash) & mask, free, slot)
            index[free] = index[slot]
            free = slot
        }
    }

    /// Whether an item whose home slot is `home` and that lies at `slot` may move to `free`.
    private func isBetween(home: Int, _ free: Int, _ slot: Int) -> Bool {
        free <= slot ? home <= free || home > slot : home <= free && home > slot
    }

    private mutating func rebuild(slots: Int) {
        index = ContiguousArray(repeating: 0, count: slots)
        for position in items.indices { place(position: position) }
    }
}
