/// The blocks of a trial that was interleaved with others. Every block starts all of the trials anew and measures a part
/// of each window.
package struct BlockRecord: Sendable, Codable, Hashable {
    /// The number of the first of the trials. Blocks of trials with the same number are pairs, by their position.
    package var firstTrial: Int
    /// The throughput in each block, per second.
    package var throughputs: [Double]
    /// How many further blocks were discarded because the machine disturbed them.
    package var discarded: Int

    package init(firstTrial: Int, throughputs: [Double], discarded: Int = 0) {
        self.firstTrial = firstTrial
        self.throughputs = throughputs
        self.discarded = discarded
    }
}
