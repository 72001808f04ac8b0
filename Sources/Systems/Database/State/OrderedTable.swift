import ByteCoding
import Verification

/// A value of an ``OrderedTable``.
protocol TableValue: WireCodable, Sendable {
    /// Its approximate size in bytes.
    var weight: Int { get }
}

/// The value of a plain key. A put overwrites it in place unless a snapshot or an answer shares it.
struct PlainValue: TableValue {
    var bytes: [UInt8]

    init(_ value: Bytes) { bytes = value.array }
    init(from reader: inout ByteReader) throws(WireError) { self.init(try reader.readBytes()) }

    var weight: Int { bytes.count }

    func encode(into writer: inout ByteWriter) { writer.write(Bytes(bytes)) }
}

/// Items in the order of their positions and keys: a B-tree of two levels. A frozen copy shares the leaves.
struct OrderedTable<Value: TableValue>: Sendable {
    struct Item: Sendable {
        let position: UInt64
        /// Tells apart the items with one position.
        let key: Bytes
        var value: Value

        var weight: Int { 48 + key.count + value.weight }
    }

    private static var leafCapacity: Int { 128 }

    /// No leaf is empty.
    private var leaves: ContiguousArray<ContiguousArray<Item>> = []
    private(set) var count = 0
    private(set) var weight = 0

    /// The place of the first item at or after a key. The leaf is `leaves.count` if there is none.
    private func seek(_ position: UInt64, _ key: Bytes) -> (leaf: Int, slot: Int, isExact: Bool) {
        func isReached(_ leaf: Int, _ slot: Int) -> Bool {
            let other = leaves[leaf][slot].position
            return other > position
                || other == position && (leaves[leaf][slot].key == key || key < leaves[leaf][slot].key)
        }
        let leaf = leaves.indices.partitioningIndex { isReached($0, leaves[$0].count - 1) }
        guard leaf < leaves.count else { return (leaf, 0, false) }
        let slot = leaves[leaf].indices.partitioningIndex { isReached(leaf, $0) }
        return (leaf, slot, leaves[leaf][slot].position == position && leaves[leaf][slot].key == key)
    }

    func value(at position: UInt64, _ key: Bytes = Bytes()) -> Value? {
        let (leaf, slot, isExact) = seek(position, key)
        return isExact ? leaves[leaf][slot].value : nil
    }

    mutating func set(_ value: Value, at position: UInt64, _ key: Bytes = Bytes()) {
        var (leaf, slot, isExact) = seek(position, key)
        if isExact {
            weight += value.weight - leaves[leaf][slot].value.weight
            leaves[leaf][slot].value = value
            return
        }
        if leaves.isEmpty {
            leaves.append([])
        } else if leaf == leaves.count {
            (leaf, slot) = (leaf - 1, leaves[leaf - 1].count)
        }
        let item = Item(position: position, key: key.compacted(), value: value)
        leaves[leaf].insert(item, at: slot)
        (count, weight) = (count + 1, weight + item.weight)
        if leaves[leaf].count > Self.leafCapacity { divide(leaf, at: Self.leafCapacity / 2) }
    }

    private mutating func divide(_ leaf: Int, at slot: Int) {
        leaves.insert(ContiguousArray(leaves[leaf][slot...]), at: leaf + 1)
        leaves[leaf].removeSubrange(slot...)
    }

    @discardableResult
    mutating func remove(at position: UInt64, _ key: Bytes = Bytes()) -> Value? {
        let (leaf, slot, isExact) = seek(position, key)
        return isExact ? remove(leaf, slot).value : nil
    }

    private mutating func remove(_ leaf: Int, _ slot: Int) -> Item {
        let item = leaves[leaf].remove(at: slot)
        if leaves[leaf].isEmpty { leaves.remove(at: leaf) }
        (count, weight) = (count - 1, weight - item.weight)
        return item
    }

    mutating func popLast() -> Item? { count == 0 ? nil : remove(leaves.count - 1, leaves[leaves.count - 1].count - 1) }

    /// Calls `body` with the items from a key on, until it returns false.
    func visit(from position: UInt64 = 0, _ key: Bytes = Bytes(), _ body: (Item) -> Bool) {
        let (first, slot, _) = seek(position, key)
        for leaf in first..<leaves.count {
            for item in leaves[leaf][(leaf == first ? slot : 0)...] where !body(item) { return }
        }
    }

    /// The position of the middle item.
    var median: UInt64? {
        var before = count / 2
        for leaf in leaves {
            if before < leaf.count { return leaf[before].position }
            before -= leaf.count
        }
        return nil
    }

    /// Removes and returns the items from a position on.
    mutating func split(at position: UInt64) -> Self {
        var (leaf, slot, _) = seek(position, Bytes())
        if slot > 0 {
            divide(leaf, at: slot)
            leaf += 1
        }
        var upper = Self()
        upper.leaves = ContiguousArray(leaves[leaf...])
        leaves.removeSubrange(leaf...)
        for item in upper.leaves.joined() {
            (upper.count, upper.weight) = (upper.count + 1, upper.weight + item.weight)
        }
        (count, weight) = (count - upper.count, weight - upper.weight)
        return upper
    }
}

extension OrderedTable where Value == PlainValue {
    /// Overwrites a key's value with one of the same length, which needs no allocation.
    ///
    /// - Returns: false if the key has no such value, or shares its position with an earlier key.
    mutating func overwrite(at position: UInt64, _ key: UnsafeRawBufferPointer, with value: UnsafeRawBufferPointer)
        -> Bool
    {
        let leaf = leaves.indices.partitioningIndex { leaves[$0][leaves[$0].count - 1].position >= position }
        guard leaf < leaves.count else { return false }
        let slot = leaves[leaf].indices.partitioningIndex { leaves[leaf][$0].position >= position }
        guard leaves[leaf][slot].key.equals(key), leaves[leaf][slot].value.weight == value.count else { return false }
        leaves[leaf][slot].value.bytes.withUnsafeMutableBytes { $0.copyMemory(from: value) }
        return true
    }
}

extension OrderedTable {
    /// Moves items to a writer, each after `tag`, until the writer has `bytes`.
    mutating func drain(tag: UInt8, into writer: inout ByteWriter, bytes: Int) {
        while writer.count < bytes, let item = popLast() { writer.write(tag, item.position, item.key, item.value) }
    }

    /// Reads the item after a tag.
    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        let (position, key) = (try reader.read(UInt64.self), try reader.readBytes())
        set(try reader.read(), at: position, key)
    }
}
