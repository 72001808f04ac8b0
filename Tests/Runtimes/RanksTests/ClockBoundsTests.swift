import Ranks
import Testing
import Tier
import Workload

@Suite("Bounds of another host's clock", .takingTurns)
struct ClockBoundsTests {
    /// Probes every 50 ms for ten seconds, with delays that differ in the two directions and are sometimes long.
    private static func bounds(seed: UInt64, of reference: (UInt64) -> UInt64) -> ClockBounds {
        var (random, bounds) = (SeededGenerator(seed: seed), ClockBounds())
        for burst in UInt64(0)..<200 {
            var time = 1_000_000_000 + burst * 50_000_000
            for _ in 0..<3 {
                let there = UInt64(5_000 + random.below(random.chance(0.1) ? 5_000_000 : 10_000))
                let back = UInt64(40_000 + random.below(10_000))
                bounds.add(sent: time, reference: reference(time + there), received: time + there + back)
                time += there + back
            }
        }
        return bounds
    }

    @Test(
        "the true time lies within tight bounds", arguments: [-999.0, 0, 40, 999],
        [Int64(-900_000_000), 36_000_000_000_000])
    func holds(ppm: Double, offset: Int64) {
        let reference = { (time: UInt64) in UInt64(Int64(time) + offset + Int64(Double(time) * ppm / 1e6)) }
        let bounds = Self.bounds(seed: UInt64(abs(ppm)), of: reference)
        #expect(!bounds.isContradicted)
        for time in stride(from: UInt64(1_000_000_000), to: 10_950_000_000, by: 3_333_333) {
            let (earliest, latest) = bounds.reference(at: time)
            #expect((earliest...latest).contains(reference(time)))
            #expect(latest - earliest < 200_000)
        }
        let now = UInt64(10_960_000_000)
        #expect(abs(Int64(bounds.local(at: reference(now))) - Int64(now)) < 100_000)
    }

    @Test("a clock that jumps or races is noticed")
    func contradicted() {
        #expect(Self.bounds(seed: 1) { $0 + ($0 > 5_000_000_000 ? 1_000_000 : 0) }.isContradicted)
        #expect(Self.bounds(seed: 1) { $0 + $0 / 500 }.isContradicted)
    }
}
