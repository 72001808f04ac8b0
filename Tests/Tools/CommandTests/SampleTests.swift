import Testing
import Tier

@Suite("The sample of a sweep", .takingTurns)
struct SampleTests {
    @Test("each rotation picks distinct cases, and all rotations together pick every case", arguments: 1...7)
    func rotation(count: Int) {
        let picks = (0..<7).map { Tier.sample(count, of: Array(0..<7), rotation: $0) }
        #expect(picks.allSatisfy { Set($0).count == count })
        #expect(Set(picks.joined()).count == 7)
    }

    @Test("each commit has one turn, and each turn meets every case", arguments: 2...6)
    func turns(count: UInt) {
        let pairs = (UInt(0)..<10_000).flatMap { rotation in
            (1...count).filter { Tier.hasTurn($0, of: count, rotation: rotation) }.map {
                [$0] + Tier.sample(1, of: Array(1...count), rotation: rotation)
            }
        }
        #expect(pairs.count == 10_000 && Set(pairs).count == count * count)
    }
}
