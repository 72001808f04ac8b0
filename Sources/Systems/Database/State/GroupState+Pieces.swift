import ByteCoding

/// A frozen state on its way to a disk or to a peer. The first piece begins with everything but the items.
struct StatePieces: Sendable {
    private var rest: GroupState
    private var hasBegun = false

    init(_ state: GroupState) { rest = state }

    var isDone: Bool { hasBegun && rest.contents.isEmpty && rest.child?.contents.isEmpty != false }

    /// About `bytes` of the state.
    mutating func next(bytes: Int) -> Bytes {
        var writer = ByteWriter(capacity: 256 + min(bytes, rest.weight))
        if !hasBegun {
            hasBegun = true
            writer.write(rest.partition, rest.partitioning == .range, rest.contents.fence)
            writer.write(rest.child?.partition, rest.child?.contents.fence ?? 0)
            writer.write(rest.catalogue.partitions)
        }
        rest.contents.drain(from: 0, into: &writer, bytes: bytes)
        rest.child?.contents.drain(from: Contents.tags, into: &writer, bytes: bytes)
        return writer.bytes()
    }
}

extension GroupState {
    /// Adds the next piece to a state, which is nil before the first.
    static func restore(_ state: inout GroupState?, piece: Bytes) throws(WireError) {
        try piece.withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            var restored = if let begun = state.take() { begun } else { try GroupState.empty(after: &reader) }
            while reader.remaining > 0 {
                let tag = try reader.read(UInt8.self)
                if tag < Contents.tags {
                    try restored.contents.restore(table: tag, from: &reader)
                } else if tag < 2 * Contents.tags, restored.child != nil {
                    try restored.child?.contents.restore(table: tag - Contents.tags, from: &reader)
                } else {
                    throw .unknownTag(what: "item of a partition", value: UInt64(tag))
                }
            }
            state = restored
        }
    }

    /// Reads what comes before the items.
    private static func empty(after reader: inout ByteReader) throws(WireError) -> GroupState {
        var state = GroupState(partition: try reader.read(), partitioning: try reader.readBool() ? .range : .hash)
        state.contents.fence = try reader.read()
        let (child, fence): (Partition?, UInt64) = (try reader.readOptional(), try reader.read())
        state.child = child.map { Child(partition: $0, contents: Contents(fence: fence)) }
        let listed: [Partition] = try reader.readList(
            limit: 4 * PartitionMap.mostPartitions, of: "number of partitions")
        for partition in listed { state.catalogue.learn(partition) }
        return state
    }

    /// Equal on all replicas that have applied the same entries.
    ///
    /// - Complexity: linear in the state's size.
    var digest: UInt64 {
        var pieces = StatePieces(self)
        return pieces.next(bytes: .max).withUnsafeBytes(stableHash)
    }
}
