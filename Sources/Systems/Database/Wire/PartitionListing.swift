import ProtocolKit

/// A node's copy of the catalogue, with the node that it would ask about each partition. Its text reads:
///
///     by hash
///     0..7fffffffffffffff generation 1 epoch 1 leader 0 members 0 1 2
struct PartitionListing: Sendable {
    var partitioning: Partitioning
    var entries: [(partition: Partition, leader: NodeID)] = []

    var text: String {
        entries.reduce(into: "by \(partitioning.rawValue)") { text, entry in
            let partition = entry.partition
            text += "\n\(String(partition.id.start, radix: 16))..\(String(partition.last, radix: 16))"
            text += " generation \(partition.id.generation) epoch \(partition.epoch) leader \(entry.leader) members"
            for member in partition.members { text += " \(member)" }
        }
    }
}

extension PartitionListing {
    init?(_ text: String) {
        let lines = text.utf8.split(separator: UInt8(ascii: "\n")).map { line in
            line.split { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: ".") }.map {
                String(decoding: $0, as: UTF8.self)
            }
        }
        guard let partitioning = lines.first?.last.flatMap(Partitioning.init) else { return nil }
        self.partitioning = partitioning
        for words in lines.dropFirst() {
            guard words.count > 9, let start = UInt64(words[0], radix: 16), let last = UInt64(words[1], radix: 16),
                let generation = UInt32(words[3]), let epoch = UInt32(words[5]), let leader = UInt32(words[7])
            else { return nil }
            let members = words[9...].compactMap { UInt32($0).map(NodeID.init) }
            let partition = Partition(
                id: GroupID(start: start, generation: generation), last: last, epoch: epoch, members: members)
            entries.append((partition, NodeID(leader)))
        }
    }
}
