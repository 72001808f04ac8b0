import ByteCoding
import ProtocolKit

/// The replicated state of a Raft group: a partition, or the catalogue.
struct GroupState: Sendable {
    /// The keys that a split or a move has handed to a new group.
    struct Child: Sendable {
        var partition: Partition
        var contents = Contents()
    }

    var partition: Partition
    var partitioning: Partitioning
    var contents: Contents
    /// The new group's first state. It is kept until the catalogue has that group, which then has it on a majority.
    var child: Child? {
        didSet { childStart = child?.partition.id.start }
    }
    /// The child's first position. Each command needs it, and would otherwise copy the child.
    private(set) var childStart: UInt64?
    /// Empty except in the catalogue's group.
    var catalogue = PartitionMap()

    init(partition: Partition, partitioning: Partitioning, contents: Contents = Contents()) {
        (self.partition, self.partitioning, self.contents) = (partition, partitioning, contents)
    }

    /// Whether a move has handed all keys over.
    var isRetired: Bool { childStart == partition.id.start }
    var weight: Int { contents.weight + (child?.contents.weight ?? 0) + 64 * catalogue.partitions.count }

    func serves(_ position: UInt64) -> Bool { partition.contains(position) && !isRetired }
    func serves(row key: Int64) -> Bool { serves(partitioning.position(ofRow: key)) }

    /// The answer to a request for a position that has been handed over.
    var elsewhere: DatabaseResponse { .refusal(child.map { .redirect($0.partition.members[0]) } ?? .noLeader) }

    /// The first state of the group that takes over.
    var childState: GroupState? {
        child.map { GroupState(partition: $0.partition, partitioning: partitioning, contents: $0.contents) }
    }

    /// Applies a committed entry.
    ///
    /// - Parameter outbox: gets the commands for other groups, which only the leader sends.
    mutating func apply(_ command: Command, fault: DatabaseFault?, outbox: inout [Command]) -> DatabaseResponse {
        switch command {
        case .publish(let published): catalogue.learn(published)
        case .handedOver(let id): if child?.partition.id == id, !isRetired { child = nil }
        case .reshape(let position, let members): return reshape(at: position, members: members, fault: fault)
        case .askTime, .time: break
        default:
            guard let position = command.position(by: partitioning), serves(position) else { return elsewhere }
            return transact(command, fault: fault, outbox: &outbox)
        }
        return .done
    }

    /// Splits the partition at a position, or moves the partition that has the position to `members`.
    private mutating func reshape(at position: UInt64, members: [NodeID]?, fault: DatabaseFault?) -> DatabaseResponse {
        guard serves(position) else { return elsewhere }
        guard members != partition.members, members != nil || position > partition.id.start else { return .done }
        guard child == nil else { return .refusal(.noLeader) }
        guard partition.epoch < .max else { return .refusal(.rejected("the partition has reached its last epoch")) }
        var next = partition
        next.epoch += 1
        if let members {
            (next.id.generation, next.members) = (next.id.generation + 1, members)
        } else {
            // The halves get different leaders.
            next.id = GroupID(start: position, generation: 1)
            next.members.append(next.members.removeFirst())
            (partition.last, partition.epoch) = (position - 1, next.epoch)
        }
        child = Child(partition: next, contents: contents.split(at: next.id.start))
        if fault == .dropLocks { child?.contents.locks = OrderedTable() }
        return .done
    }
}
