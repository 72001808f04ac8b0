import Workload

/// Busy work between a release and the next request. Its length is random, so that threads don't run in lockstep.
struct ThinkTime {
    private let mean: UInt32
    private var generator: SplitMix64
    private var work: SpinWork

    init(rounds: Double, seed: UInt64) {
        mean = UInt32(min(rounds, 4e9 / 2))
        generator = SplitMix64(seed: seed)
        work = SpinWork(seed: seed)
    }

    @inline(__always)
    mutating func pass() {
        guard mean > 0 else { return }
        work.run(UInt64(mean / 2) &+ UInt64(generator.below(mean &+ 1)))
    }

    var checksum: UInt64 { work.checksum }
}
