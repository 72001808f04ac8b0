/// The blocks of a trial that was interleaved with others. Every block measures a part of each window.
package struct BlockRecord: Sendable, Codable, Hashable {
    /// The number of the first of the trials. Blocks of trials with the same number are pairs, by their position.
    package var firstTrial: Int
    /// The throughput in each block, per second.
    package var throughputs: [Double]
    /// How many further blocks were discarded because the machine disturbed them.
    package var discarded: Int
    /// The blocks, from 0, that ran on the servers of the block before, because those take long to start; nil if none did.
    package var continued: [Int]?
    /// The median and the 99th percentile of latency in each block; 0 for a block without an answer.
    package var p50Nanoseconds: [Double]?
    package var p99Nanoseconds: [Double]?

    package init(firstTrial: Int, throughputs: [Double], discarded: Int = 0) {
        self.firstTrial = firstTrial
        self.throughputs = throughputs
        self.discarded = discarded
    }
}

extension BlockRecord {
    /// This trial's throughput and another's, once for each start of both trials' servers.
    ///
    /// Blocks on the same servers share the luck of that start, so they count as one pair.
    package func independentPairs(with other: BlockRecord) -> [(Double, Double)] {
        let continuing = Set((continued ?? []) + (other.continued ?? []))
        var pairs: [(Double, Double)] = []
        for (block, pair) in zip(throughputs, other.throughputs).enumerated() {
            let earlier = continuing.contains(block) ? pairs.popLast() ?? (0, 0) : (0, 0)
            pairs.append((earlier.0 + pair.0, earlier.1 + pair.1))
        }
        return pairs
    }
}
