import Testing

@testable import RealSystems

@Suite("Losses of power between the syncs of a write")
struct SyncCutsTests {
    private func writes(_ passes: [[Int: Int]], kind: Int = 0) -> [FollowedWrite] {
        passes.map {
            var write = FollowedWrite(kind: kind, rotation: 0, [:])
            write.passes = $0
            return write
        }
    }

    @Test("replicas and work in the background need none")
    func oneSync() {
        #expect(SyncCuts(writes([[0: 3, 1: 1], [1: 3, 2: 3]]), spansKeys: false) == nil)
        #expect(SyncCuts(writes([[0: 1], [0: 2], [0: 1], [0: 1]]), spansKeys: true) == nil)
    }

    @Test("they strike the kind with the most syncs, at most four times")
    func kind() {
        let cuts = SyncCuts(writes([[0: 2]]) + writes([[0: 9]], kind: 2) + writes([[0: 1]], kind: 1), spansKeys: false)
        #expect(cuts?.kind == 2 && cuts?.neededLosses == 4)
    }

    @Test("a transaction gets one in each gap, also between members")
    func gaps() throws {
        var cuts = try #require(SyncCuts(writes([[0: 2, 1: 1]]), spansKeys: true))
        #expect(cuts.allowsSync(of: 1, after: [0: 1]) && !cuts.allowsSync(of: 0, after: [0: 1, 1: 1]))
        cuts.noteLoss()
        #expect(cuts.allowsSync(of: 0, after: [:]) && !cuts.allowsSync(of: 1, after: [0: 1]))
        #expect(cuts.neededLosses == 1)
    }
}
