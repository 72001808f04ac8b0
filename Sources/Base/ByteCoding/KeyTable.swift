/// A hash table with deterministic iteration order.
///
/// Items are stored densely in insertion order and found through an open-addressed index.
///
/// - Complexity: look-up, insertion and removal O(1) on average. A removed item's place is taken by the last.
@usableFromInline
package struct KeyTable<Content: Sendable>: Sendable {
    @usableFromInline
    package struct Item: Sendable {
        @usableFromInline package let hash: UInt64
        /// Shares its storage with the content, so it is replaced with it.
        @usableFromInline package var key: Bytes
        @usableFromInline package var content: Content

        @inlinable
        init(hash: UInt64, key: Bytes, content: Content) {
            self.hash = hash
            self.key = key
            self.content = content
        }
    }

    @usableFromInline package var items: ContiguousArray<Item> = []
    /// Positions in `items` plus one; 0 is free. Empty, or a power of two of which at most 3/4 are taken.
    @usableFromInline var index: ContiguousArray<UInt32> = []

    @inlinable
    package init() {}

    @inlinable
    package var count: Int { items.count }

    /// The content at a position.
    @inlinable
    package subscript(position: Int) -> Content {
        _read { yield items[position].content }
        _modify { yield &items[position].content }
    }

    /// The position of a key, or nil.
    @inlinable
    package func find(_ key: Bytes, hash: UInt64) -> Int? { key.withUnsafeBytes { find($0, hash: hash) } }

    /// The position of a key, or nil.
    @inlinable
    package func find(_ key: UnsafeRawBufferPointer, hash: UInt64) -> Int? {
        find(hash) { items[$0].key.equals(key) }
    }

    /// Asks the processor to load the beginnings of the index and of the items, which are all of a small table.
    @inlinable @inline(__always)
    package func prefetch() {
        index.withUnsafeBytes { if let base = $0.baseAddress { ByteCoding.prefetch(base, bytes: 1) } }
        items.withUnsafeBytes { if let base = $0.baseAddress { ByteCoding.prefetch(base, bytes: 192) } }
    }

    /// The position of a key with this hash, without a look at the key; nil if there is none.
    @inlinable @inline(__always)
    package func firstPosition(of hash: UInt64) -> Int? { find(hash) { _ in true } }

    /// The positions of all keys of one hash: nearly always one or none.
    @inlinable
    package func positions(of hash: UInt64) -> [Int] {
        var found: [Int] = []
        _ = find(hash) { position in
            found.append(position)
            return false
        }
        return found
    }

    /// The first position with this hash that satisfies `isWanted`.
    @inline(__always)
    @inlinable
    func find(_ hash: UInt64, _ isWanted: (_ position: Int) -> Bool) -> Int? {
        guard !index.isEmpty else { return nil }
        let mask = index.count &- 1
        var slot = Int(truncatingIfNeeded: hash) & mask
        while index[slot] != 0 {
            let position = Int(index[slot]) &- 1
            if items[position].hash == hash, isWanted(position) { return position }
            slot = (slot &+ 1) & mask
        }
        return nil
    }

    /// Adds a key that isn't there and returns its position.
    @discardableResult
    @inlinable
    package mutating func insert(_ key: Bytes, hash: UInt64, _ content: Content) -> Int {
        items.append(Item(hash: hash, key: key, content: content))
        if items.count * 4 > index.count * 3 { rebuild(slots: max(8, index.count * 2)) } else { place(items.count - 1) }
        return items.count - 1
    }

    /// Replaces the content at a position, and the key with an equal one.
    @inlinable
    package mutating func replace(at position: Int, key: Bytes, _ content: Content) {
        items[position].key = key
        items[position].content = content
    }

    /// Removes the item at a position.
    @inlinable
    package mutating func remove(at position: Int) {
        unplace(position)
        let last = items.count - 1
        if position != last {
            unplace(last)
            items.swapAt(position, last)
            items.removeLast()
            place(position)
        } else {
            items.removeLast()
        }
    }

    @inlinable
    mutating func place(_ position: Int) {
        let mask = index.count &- 1
        var slot = Int(truncatingIfNeeded: items[position].hash) & mask
        while index[slot] != 0 { slot = (slot &+ 1) & mask }
        index[slot] = UInt32(position + 1)
    }

    /// Frees a position's slot by backward-shift deletion (Knuth, volume 3, algorithm 6.4R).
    @inlinable
    mutating func unplace(_ position: Int) {
        let mask = index.count &- 1
        var free = Int(truncatingIfNeeded: items[position].hash) & mask
        while index[free] != UInt32(position + 1) { free = (free &+ 1) & mask }
        var slot = free
        index[free] = 0
        while true {
            slot = (slot &+ 1) & mask
            guard index[slot] != 0 else { return }
            let home = Int(truncatingIfNeeded: items[Int(index[slot]) - 1].hash) & mask
            // The item may move only if the free slot lies on its probe path.
            guard (slot &- home) & mask >= (slot &- free) & mask else { continue }
            index[free] = index[slot]
            index[slot] = 0
            free = slot
        }
    }

    @inlinable
    mutating func rebuild(slots: Int) {
        index = ContiguousArray(repeating: 0, count: slots)
        for position in items.indices { place(position) }
    }
}
