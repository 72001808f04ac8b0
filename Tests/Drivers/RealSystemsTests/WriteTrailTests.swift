import Testing

@testable import RealSystems

@Suite("The last write before a loss of power")
struct WriteTrailTests {
    /// The number of that write, from 1.
    private func last(
        lacksSync: (Int) -> Bool = { _ in false }, leavesChanges: (Int) -> Bool = { _ in false }, timeOfEach: Double = 0
    ) -> Int? {
        var trail = WriteTrail(8...200)
        return (1...1_000).first { number in
            let write = WriteTrail.Write(hasSync: !lacksSync(number), isDoubtful: leavesChanges(number))
            return !trail.goesOn(after: write, timeShare: Double(number) * timeOfEach)
        }
    }

    @Test("it is the first one without a sync", arguments: [1, 10, 150])
    func unsynced(period: Int) {
        #expect(last(lacksSync: { $0 % period == 0 }) == period)
    }

    @Test("changes after a sync end only the second half, and only if they are unusual")
    func changes() {
        #expect(last(leavesChanges: { $0 % 10 == 0 }) == 110)
        #expect(last(leavesChanges: { $0 % 10 == 0 }, timeOfEach: 1 / 32) == 20)
        #expect(last(leavesChanges: { _ in true }) == 200)
        #expect(last(leavesChanges: { $0 % 9 == 2 }, timeOfEach: 1 / 8) == 11)
    }

    @Test("it tells something after one turn of each kind, or after a write without a sync", arguments: [false, true])
    func telling(hasSync: Bool) {
        var trail = WriteTrail(8...200)
        let states = (1...4).map { _ in
            _ = trail.goesOn(after: WriteTrail.Write(hasSync: hasSync, isDoubtful: false), timeShare: 0)
            return trail.isTelling
        }
        #expect(states == [!hasSync, !hasSync, !hasSync, true])
    }

    @Test("a slow store gets more time for the writes that are needed")
    func bounds() {
        #expect([0, 1 / 32, 1 / 4, 1, 5].map { last(timeOfEach: $0) } == [200, 32, 8, 4, 2])
    }
}
