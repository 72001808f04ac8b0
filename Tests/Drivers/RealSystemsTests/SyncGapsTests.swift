import Testing

@testable import RealSystems

@Suite("The gaps between the syncs of a write")
struct SyncGapsTests {
    private static let batch = FollowedWrite.batchKind

    private func stall(after syncs: Int, before file: String = "$DATA/log") -> SyncProgress {
        SyncProgress(passed: [0: Array(repeating: ["$DATA/log"], count: syncs)], waiting: [0: [file]])
    }

    private func note(gaps count: Int, in kind: Int, _ gaps: inout SyncGaps) {
        gaps.note(stall: stall(after: count), in: kind)
        gaps.note(answerAfter: stall(after: count + 1), in: kind)
    }

    @Test("a stall counts only if an answered write has taken as many syncs")
    func unanswered() {
        var gaps = SyncGaps()
        gaps.note(stall: stall(after: 3), in: 0)
        #expect(gaps.all.isEmpty)
        gaps.note(answerAfter: stall(after: 2), in: 0)
        #expect(gaps.all == [SyncGap(kind: 0, syncs: 1)])
    }

    @Test("each kind gets a loss in each gap, and an old key stands for a new one")
    func kinds() {
        var gaps = SyncGaps()
        for (kind, syncs) in [(0, 2), (1, 2), (2, 1)] { note(gaps: syncs, in: kind, &gaps) }
        #expect(gaps.all.map { [$0.kind, $0.syncs] } == [[1, 2], [1, 1], [2, 1]])
        #expect(gaps.wanted(in: 2)?.syncs == 2 && gaps.wanted(in: 3)?.syncs == 1)
    }

    @Test("a long write gets a loss in each gap, but only four stalls")
    func deepest() {
        var gaps = SyncGaps()
        gaps.note(stall: stall(after: 4), in: 0)
        gaps.note(answerAfter: stall(after: 7), in: 0)
        #expect(gaps.all.count == 6 && gaps.wanted(in: 0) == nil)
    }

    @Test("a batch needs a loss only beyond the gaps of its writes", arguments: [0, 1, 2])
    func beyondSingles(ofSingles: Int) {
        var gaps = SyncGaps()
        note(gaps: ofSingles, in: 0, &gaps)
        gaps.note(stall: stall(after: 2), in: Self.batch)
        #expect(gaps.all.filter { $0.kind == Self.batch }.map(\.syncs) == (ofSingles < 2 ? [ofSingles + 1] : []))
        #expect((gaps.wanted(in: Self.batch) == nil) == (ofSingles < 2))
    }

    @Test("a file that is synced between writes makes none, unless each write needs it", arguments: [true, false])
    func background(isNeeded: Bool) {
        var gaps = SyncGaps()
        gaps.note(FollowedWrite(kind: 0, rotation: 0, [0: .init(synced: isNeeded ? ["/log", "/db"] : ["/log"])]))
        gaps.note(stall: stall(after: 1, before: "$DATA/db"), in: 1)
        gaps.note(answerAfter: stall(after: 2), in: 1)
        #expect(gaps.all.count == 1)
        gaps.note(idleSyncsOf: ["$DATA/db", "$DATA/log"])
        #expect(gaps.all.count == (isNeeded ? 1 : 0))
    }

    @Test(
        "another member's sync counts only if a write spans keys", arguments: [true, false],
        [0, FollowedWrite.batchKind])
    func members(spansKeys: Bool, kind: Int) {
        var gaps = SyncGaps()
        gaps.spansKeys = spansKeys
        let progress = SyncProgress(passed: [0: [["$DATA/log"]]], waiting: [1: ["$DATA/log"]])
        #expect(gaps.ends(SyncGap(kind: kind, syncs: 1), member: 1, progress) == (spansKeys && kind == 0))
    }
}
