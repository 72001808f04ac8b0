import LoadGeneration
import Testing

@testable import RealSystems

@Suite("The gaps between the syncs of a write")
struct SyncGapsTests {
    private static let batch = FollowedWrite.batchKind

    /// Cuts the power at the first open gap of each write, until one passes. Returns the syncs before each loss.
    private func losses(in kind: Int, syncing files: [String], _ gaps: inout SyncGaps) -> [Int] {
        let syncs: PassedSyncs = files.map { (0, [$0]) }
        var depths: [Int] = []
        while let gap = syncs.indices.lazy.compactMap({ [gaps] in
            gaps.openGaps(in: kind, after: Array(syncs[..<$0]), before: syncs[$0]).first
        }).first {
            gaps.note(lossIn: [gap])
            depths.append(gap.syncs)
        }
        return depths
    }

    @Test("each kind gets a loss in each of its gaps")
    func kinds() {
        var gaps = SyncGaps()
        #expect(losses(in: 0, syncing: ["log"], &gaps).isEmpty)
        #expect(losses(in: 1, syncing: Array(repeating: "log", count: 12), &gaps) == Array(1...11))
        #expect(losses(in: 2, syncing: ["log", "log"], &gaps) == [1])
    }

    @Test("a gap that a timer has caused doesn't stand for one between other files")
    func files() {
        var gaps = SyncGaps()
        for files in [["index", "log"], ["log", "index"], ["log", "log"]] {
            #expect(losses(in: 0, syncing: files, &gaps) == [1])
        }
    }

    @Test("each order of two files gets one loss, though no answer waits for it")
    func background() {
        var gaps = SyncGaps()
        _ = losses(in: 0, syncing: ["log", "index"], &gaps)
        #expect(gaps.openGaps(from: ["log"], to: ["index", "log"]).isEmpty)
        let open = gaps.openGaps(from: ["index"], to: ["log"])
        #expect(open.count == 1)
        gaps.note(lossIn: open)
        #expect(gaps.openGaps(from: ["index"], to: ["log"]).isEmpty)
    }

    @Test("files whose names differ only by a number or a hash count as one")
    func names() {
        let names = ["/6b31f0", "/0b2a4ce9", "/17", "/facade"].map { FollowedWrite.File($0, of: 0).name }
        #expect(names == ["$DATA/*", "$DATA/*", "$DATA/*", "$DATA/facade"])
    }

    @Test("the users' own writes get three losses in each gap")
    func users() {
        var gaps = SyncGaps()
        gaps.spansKeys = true
        #expect(losses(in: 0, syncing: ["a", "b", "c"], &gaps) == [1, 1, 1, 2, 2, 2])
    }

    @Test("a batch gets many losses only in gaps that its writes lack", arguments: [true, false])
    func batch(hasSingleGap: Bool) {
        var gaps = SyncGaps()
        _ = losses(in: 0, syncing: hasSingleGap ? ["log", "log"] : ["log"], &gaps)
        let depths = losses(in: Self.batch, syncing: Array(repeating: "log", count: 30), &gaps)
        #expect(Set(depths) == Set(1...29))
        #expect(depths.count { $0 == 1 } == (hasSingleGap ? 1 : 12))
    }

    @Test(
        "another member's sync counts only if a write spans keys", arguments: [true, false],
        [0, FollowedWrite.batchKind])
    func members(spansKeys: Bool, kind: Int) {
        var gaps = SyncGaps()
        gaps.spansKeys = spansKeys
        let open = gaps.openGaps(in: kind, after: [(0, ["log"])], before: (1, ["log"]))
        #expect(!open.isEmpty == (spansKeys && kind == 0))
    }
}
