import ProtocolKit
import Verification

/// The partitions in order, each at the highest epoch seen. It is the catalogue's state, and a client's copy of it.
///
/// The halves of a split are entered one at a time, so ranges may overlap or leave a gap for a moment.
struct PartitionMap: Hashable, Sendable {
    /// Splits are refused from this number of partitions on.
    static let mostPartitions = 4_096

    private(set) var partitions: [Partition] = []

    init() {}

    /// Equal ranges, whose members and leaders go round the nodes.
    init(count: Int, replicas: Int, nodes: Int) {
        let starts = (0..<count).map { UInt64(count).dividingFullWidth((UInt64($0), 0)).quotient }
        partitions = starts.indices.map { place in
            Partition(
                id: GroupID(start: starts[place], generation: 1),
                last: place + 1 < count ? starts[place + 1] - 1 : .max,
                members: (0..<replicas).map { NodeID(UInt32((place + $0) % nodes)) })
        }
    }

    /// The place of the last partition that starts at or before a position; -1 if there is none.
    func place(of position: UInt64) -> Int { partitions.partitioningIndex { $0.id.start > position } - 1 }

    subscript(start start: UInt64) -> Partition? {
        let place = place(of: start)
        return place >= 0 && partitions[place].id.start == start ? partitions[place] : nil
    }

    /// Whether a later group has taken over from this one.
    func isObsolete(_ id: GroupID) -> Bool {
        id != .catalogue && self[start: id.start]?.id.generation ?? 0 > id.generation
    }

    /// Whether the map has a partition at its epoch or a later one.
    func has(_ partition: Partition) -> Bool { self[start: partition.id.start]?.epoch ?? 0 >= partition.epoch }

    /// Enters a partition unless a later epoch is known.
    mutating func learn(_ partition: Partition) {
        let place = place(of: partition.id.start)
        if place < 0 || partitions[place].id.start != partition.id.start {
            partitions.insert(partition, at: place + 1)
        } else if partitions[place].epoch < partition.epoch {
            partitions[place] = partition
        }
    }
}
