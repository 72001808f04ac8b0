// The first partitions of a cluster aren't stored: a checkpoint has only the present ones. They follow from the epochs,
// since each split and each move raises an epoch by one, and each move raises a generation too.

extension PartitionMap {
    /// Whether splits and moves can have led from `first` to this map. Only the ranges are compared.
    func mayDescend(from first: PartitionMap) -> Bool {
        if let starts = firstStarts { return starts == first.partitions.map(\.id.start) }
        return first.partitions.allSatisfy { self[start: $0.id.start] != nil }
            && partitions.allSatisfy { $0.epoch > 1 || first[start: $0.id.start]?.last == $0.last }
    }

    /// The starts of the partitions with which the cluster began; nil while a split is only half entered.
    var firstStarts: [UInt64]? {
        guard partitions.first?.id.start == 0, partitions.last?.last == .max,
            zip(partitions, partitions.dropFirst()).allSatisfy({ $0.last == $1.id.start - 1 })
        else { return nil }
        var starts: [UInt64] = []
        // The first epochs of the partitions to the right that were split off from one that is still to come.
        var halves: [Int] = []
        for partition in partitions.reversed() {
            var firstEpoch = Int(partition.epoch) - (Int(partition.id.generation) - 1)
            // A half that an ancestor has split off is older than this partition. Its own halves are younger.
            while let half = halves.last, half >= firstEpoch {
                halves.removeLast()
                firstEpoch -= 1
            }
            if firstEpoch > 1 { halves.append(firstEpoch) } else { starts.append(partition.id.start) }
        }
        return starts.reversed()
    }

    /// Whether a partition that was never split or moved has another number of replicas.
    func began(withOtherReplicasThan replicas: Int) -> Bool {
        partitions.contains { $0.epoch == 1 && $0.members.count != replicas }
    }
}
