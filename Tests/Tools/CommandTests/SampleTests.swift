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
}
