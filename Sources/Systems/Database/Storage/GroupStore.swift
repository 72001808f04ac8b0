import ByteCoding
import ProtocolKit
import Replication
import Verification

/// The replicas of a node, in the order of their names. The first is the catalogue's.
///
/// A node never has a group twice, since it would have forgotten its votes. It drops a group only when its catalogue shows
/// a later generation, and then never takes that group again.
struct GroupStore: Sendable {
    var groups = GroupList()
    /// The names alone, which are quicker to search.
    private var names: ContiguousArray<GroupID> = []
    private var id: NodeID?
    /// During recovery: the place of the next entry, and the state whose pieces are being read.
    private var cursor: GroupMark?
    private var assembled: GroupState?

    var catalogue: PartitionMap { groups[0].state.catalogue }
    var partitioning: Partitioning { groups[0].state.partitioning }

    func place(of id: GroupID) -> Int? {
        let place = names.partitioningIndex { $0 >= id }
        return place < names.count && names[place] == id ? place : nil
    }

    /// The place of the latest group that starts at or before a position, if its range has the position.
    func place(covering position: UInt64) -> Int? {
        let place = names.partitioningIndex { $0.start > position } - 1
        return place > 0 && position <= groups[place].state.partition.last ? place : nil
    }

    /// Adds a group unless the node has it, has had it, or is no member.
    ///
    /// - Returns: its place if it was added.
    @discardableResult
    mutating func found(_ state: GroupState, at mark: SnapshotMark = Group.firstMark) -> Int? {
        let name = state.partition.id
        guard place(of: name) == nil, groups.isEmpty || !catalogue.isObsolete(name), let id,
            state.partition.members.contains(id)
        else { return nil }
        let place = names.partitioningIndex { $0 >= name }
        names.insert(name, at: place)
        groups.insert(Group(state, at: mark), at: place)
        return place
    }

    /// Takes a peer's state unless the node's own is as recent, and creates the group that has split from it.
    mutating func install(_ state: GroupState, at mark: SnapshotMark) {
        if let place = place(of: state.partition.id) {
            guard mark.index > groups[place].applied else { return }
            groups[place].install(state, at: mark)
        } else {
            found(state, at: mark)
        }
        if let child = state.childState { found(child) }
    }

    /// Drops the groups that later ones have taken over from.
    mutating func prune() {
        let catalogue = catalogue
        groups.removeAll { catalogue.isObsolete($0.id) }
        names.removeAll(where: catalogue.isObsolete)
    }
}

extension GroupStore: WrittenState {
    /// The record with which a node begins.
    static func founding(_ id: NodeID, nodes: Int, _ partitioning: Partitioning, _ map: PartitionMap) -> Bytes {
        var writer = ByteWriter()
        writer.write(id, partitioning == .range)
        writer.write((0..<UInt32(nodes)).map(NodeID.init))
        writer.write(map.partitions)
        return writer.bytes()
    }

    mutating func replay(_ kind: UInt8, _ payload: Bytes) throws(WireError) {
        guard let kind = JournalKind(rawValue: kind) else { throw .unknownTag(what: "record", value: UInt64(kind)) }
        guard id != nil || kind == .founded else { throw .invalid(what: "log: its first record is missing") }
        switch kind {
        case .founded, .vote:
            try payload.withUnsafeBytes { (region) throws(WireError) in
                var reader = ByteReader(region)
                try kind == .vote ? replayVote(&reader) : replayFounding(&reader)
            }
        case .entries: cursor = try GroupMark(decoding: payload)
        case .entry: try replayEntry(payload)
        case .applied: try replayCommit(GroupMark(decoding: payload))
        case .firstPiece, .piece:
            if kind == .firstPiece { assembled = nil }
            try GroupState.restore(&assembled, piece: payload)
        case .installed:
            guard let state = assembled.take() else { throw .invalid(what: "log: a state has no pieces") }
            install(state, at: try GroupMark(decoding: payload).mark)
        case .pruned: if !groups.isEmpty { prune() }
        }
    }

    private func stored(_ id: GroupID) throws(WireError) -> Int {
        guard let place = place(of: id) else { throw .invalid(what: "log: a record belongs to no group") }
        return place
    }

    /// A checkpoint begins with this record too, but without partitions.
    private mutating func replayFounding(_ reader: inout ByteReader) throws(WireError) {
        id = try reader.read()
        let partitioning: Partitioning = try reader.readBool() ? .range : .hash
        var catalogue = GroupState(
            partition: Partition(id: .catalogue, last: 0, members: try reader.readMembers()), partitioning: partitioning
        )
        let partitions: [Partition] = try reader.readList(
            limit: PartitionMap.mostPartitions, of: "number of partitions")
        guard !partitions.isEmpty else { return }
        for partition in partitions { catalogue.catalogue.learn(partition) }
        found(catalogue)
        for partition in partitions { found(GroupState(partition: partition, partitioning: partitioning)) }
    }

    private mutating func replayVote(_ reader: inout ByteReader) throws(WireError) {
        let place = try stored(reader.read())
        groups[place].term = try reader.read()
        groups[place].vote = try reader.readOptional()
    }

    private mutating func replayEntry(_ payload: Bytes) throws(WireError) {
        guard let cursor else { throw .invalid(what: "log: an entry has no place") }
        let (place, index) = (try stored(cursor.group), cursor.mark.index)
        guard index > groups[place].applied, index <= groups[place].log.lastIndex.next else {
            throw .invalid(what: "log: the place of an entry")
        }
        if index <= groups[place].log.lastIndex { groups[place].log.truncate(from: index) }
        groups[place].log.append(
            LogRecord(index: index, tag: cursor.mark.tag, kind: EntryKind.command.rawValue, payload: payload))
        self.cursor = GroupMark(cursor.group, SnapshotMark(index: index.next, tag: cursor.mark.tag))
    }

    private mutating func replayCommit(_ committed: GroupMark) throws(WireError) {
        let place = try stored(committed.group)
        guard committed.mark.index <= groups[place].log.lastIndex else {
            throw .invalid(what: "log: committed entries are missing")
        }
        var outbox: [Command] = []
        while groups[place].applied < committed.mark.index {
            _ = groups[place].apply(groups[place].log[groups[place].applied.next], fault: nil, outbox: &outbox)
        }
        if let child = groups[place].state.childState { found(child) }
    }

    func snapshot() -> Checkpoint {
        Checkpoint(
            groups.all,
            founding: Self.founding(id ?? NodeID(0), nodes: groups[0].members.count, partitioning, PartitionMap()))
    }

    mutating func restore(chunk: Bytes) throws(WireError) {
        try chunk.withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            while reader.remaining > 0 { try replay(reader.read(), reader.readBytes()) }
        }
    }
}
