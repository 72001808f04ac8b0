import LoadGeneration
import Testing

@testable import RealSystems

@Suite("The last write before a loss of power")
struct WriteTrailTests {
    private struct Request {
        /// From 1.
        let number: Int
        let kind: Int
        let order: [Int]

        /// These members sync some files, and then change others. `/trace` is never synced.
        func sync(_ files: Set<String> = ["/log"], on members: some Sequence<Int> = [0], leaving left: Set<String> = [])
            -> [Int: FolderImage.Changes]
        {
            let unsynced = Dictionary(uniqueKeysWithValues: left.map { ($0, $0 == "/trace" ? 0 : number) })
            let changes = FolderImage.Changes(synced: files, left: left, unsynced: unsynced)
            return Dictionary(uniqueKeysWithValues: members.map { ($0, changes) })
        }
    }

    private static let writes = BlackoutWrites(kinds: ["a put", "a cas", "a delete"])
    private static let answered = BlackoutProgress(open: 0, answers: 32)
    /// The time of each write, as a share of the usual time for all.
    private static let paces = [0.02, 0.1, 0.5]

    private func lose(
        members: Int = 1, pace: Double = 0.02, seed: UInt64 = 0, after earlier: SyncEvidence = SyncEvidence(),
        showsMarkers: Bool = true, bufferedKinds: Set<Int> = [], overlap: [Int]? = nil,
        batch: ((Request, _ overlaps: Int) -> [Int: FolderImage.Changes])? = nil,
        _ store: (Request) -> [Int: FolderImage.Changes]
    ) -> (last: Request, evidence: SyncEvidence) {
        var trail = WriteTrail(Self.writes, members: members, after: earlier, seed: seed)
        trail.bufferedKinds = bufferedKinds
        while true {
            let kind = trail.count % 3
            let rotation = trail.rotation(for: kind)
            let order = (0..<members).map { ($0 + (rotation ?? 0)) % members }
            let request = Request(number: trail.count + 1, kind: kind, order: order)
            var changes = store(request)
            for member in changes.keys where showsMarkers { changes[member]?.markers = ["a"] }
            let write = FollowedWrite(kind: kind, rotation: rotation, changes, markers: ["a"])
            if trail.goesOn(after: write, timeShare: Double(request.number) * pace) {
                guard trail.takeBatch() != nil else { continue }
                let ofBatch = { FollowedWrite(kind: FollowedWrite.batchKind, rotation: 0, $0) }
                let first = ofBatch(overlap.map { request.sync(on: $0) } ?? changes)
                if trail.goesOn(inBatch: first, Self.answered, isFirst: true) {
                    let last = ofBatch(batch?(request, trail.batches.count + 1) ?? changes)
                    if trail.goesOn(afterBatch: last, Self.answered) { continue }
                }
            }
            var evidence = earlier
            evidence.add(trail)
            return (request, evidence)
        }
    }

    @Test("it is the first one without a sync", arguments: [1, 10, 110])
    func unsynced(period: Int) {
        #expect(lose(pace: 0) { $0.sync($0.number % period == 0 ? [] : ["/log"]) }.last.number == period)
    }

    @Test("it is one that overlaps another, if fewer nodes sync it or the leader doesn't")
    func overlap() {
        let ends = [[], [0], [1, 2], [0, 2]].map { nodes in
            lose(members: 3, overlap: nodes) { $0.sync(on: [0, 1 + $0.number % 2]) }.last.number
        }
        #expect(ends.prefix(3) == [10, 10, 10])
        #expect(ends[3] > 20)
    }

    @Test("a write counts as evidence only if its key is read afterwards")
    func unread() {
        var writes = Self.writes
        writes.areRead = false
        var evidence = SyncEvidence()
        evidence.add(WriteTrail(writes, members: 1, after: evidence, seed: 0))
        #expect(evidence.gap?.contains("--key-count") == true)
    }

    @Test("overlaps that fail are no evidence")
    func failedOverlaps() {
        var trail = WriteTrail(BlackoutWrites(kinds: ["a write"]), members: 1, after: SyncEvidence(), seed: 0)
        let write = FollowedWrite(kind: 0, rotation: 0, [0: FolderImage.Changes(synced: ["/log"])])
        while trail.goesOn(after: write, timeShare: Double(trail.count)) {}
        #expect(trail.batches.count == 0 && !trail.isComplete)
    }

    @Test("the writes of a single user need no overlap")
    func singleUser() {
        var writes = BlackoutWrites(kinds: ["a write"])
        writes.widest = 0
        var trail = WriteTrail(writes, members: 1, after: SyncEvidence(), seed: 0)
        let write = FollowedWrite(kind: 0, rotation: 0, [0: FolderImage.Changes(synced: ["/log"])])
        while trail.goesOn(after: write, timeShare: Double(trail.count)) {}
        #expect(trail.isComplete && trail.count == 2)
    }

    @Test("it is a batch that was answered while most nodes still had a part to sync", arguments: [[2], [1, 2]])
    func partlySyncedBatch(waiting: [Int]) {
        var trail = WriteTrail(Self.writes, members: 3, after: SyncEvidence(), seed: 0)
        let request = Request(number: 1, kind: 0, order: [])
        for nodes in [[0, 1], [1, 2], [2, 0]] {
            _ = trail.goesOn(after: FollowedWrite(kind: 0, rotation: 0, request.sync(on: nodes)), timeShare: 0)
        }
        let changes = request.sync(on: 0..<3).merging(request.sync(on: waiting, leaving: ["/log"])) { $1 }
        let goesOn = trail.goesOn(
            afterBatch: FollowedWrite(kind: 0, rotation: 0, changes, waiting: waiting), Self.answered)
        #expect(goesOn == (waiting.count == 1))
    }

    @Test("writes on changing quorums don't prolong the trail", arguments: 0..<UInt64(3))
    func changingQuorums(seed: UInt64) {
        let loss = lose(members: 3, seed: seed) { request in
            let first = request.number <= 18 ? request.order[0] : request.kind
            return request.sync(on: [first, (first + 1) % 3])
        }
        #expect(loss.last.number < 70)
    }

    @Test("a trail that runs out of time has had a wide batch, and doesn't pass while it suspects one")
    func slowBatches() {
        #expect(WriteTrail(Self.writes, members: 3, after: SyncEvidence(), seed: 0).batches.width == Self.writes.widest)
        for left: Set<String> in [[], ["/log"]] {
            let batch = { (request: Request, _: Int) in request.sync(on: [1], leaving: left) }
            let loss = lose(members: 3, pace: 0.95, batch: batch) { $0.sync(on: $0.order) }
            #expect(loss.evidence.isComplete == left.isEmpty)
        }
    }

    @Test("it is one of a batch, if only that leaves changes in the log")
    func batch() {
        let ends = ["/log", "/other-log", "/trace"].map { file in
            lose(
                batch: { request, _ in request.sync(leaving: [file]) },
                { $0.sync([$0.number % 2 == 0 ? "/log" : "/other-log"]) }
            ).last.number
        }
        #expect(ends.prefix(2) == [7, 7])
        #expect(ends[2] > 20)
    }

    @Test("the load's unsynced changes in one log don't excuse those of a batch")
    func olderChanges() {
        let loss = lose(
            batch: { request, _ in request.sync(["/log0"], leaving: ["/log1"]) },
            { _ in [0: FolderImage.Changes(synced: ["/log0"], unsynced: ["/log1": 0])] })
        #expect(loss.last.number == 7)
    }

    @Test(
        "a node that leaves batches unsynced prevents a pass, unless that happens only once", arguments: [[2], [2, 6]])
    func batchOfOneNode(overlaps: [Int]) {
        let batch = { (request: Request, overlap: Int) in
            request.sync(on: [1], leaving: overlaps.contains(overlap) ? ["/log"] : [])
        }
        let gap = lose(members: 3, batch: batch) { $0.sync(on: $0.order) }.evidence.gap
        #expect(overlaps.count == 1 ? gap == nil : gap?.hasPrefix("node 1 syncs $DATA/log for single writes") == true)
    }

    @Test("a write without a sync prevents a pass, also after the survey", arguments: [1, 19])
    func earlyEnd(number: Int) {
        let evidence = lose { $0.sync($0.number == number ? [] : ["/log"]) }.evidence
        #expect(evidence.gap?.hasPrefix("a put was answered without a sync") == true && !evidence.needsLoss)
    }

    @Test("sound stores and clusters pass with one loss", arguments: paces)
    func sound(pace: Double) {
        #expect(lose(pace: pace) { $0.sync(leaving: ["/trace"]) }.evidence.gap == nil)
        #expect(lose(pace: pace) { $0.sync(leaving: $0.number == 2 ? ["/table"] : []) }.evidence.gap == nil)
        #expect(lose(pace: pace) { $0.sync(["/log-\($0.number / 3)"]) }.evidence.gap == nil)
        #expect(lose(members: 3, pace: pace) { $0.sync(on: $0.order.prefix(2)) }.evidence.gap == nil)
        #expect(lose(members: 3, pace: pace) { $0.sync() }.evidence.gap == nil)
    }

    @Test("if all look alike, its kind changes with the seed and with each loss")
    func alike() {
        #expect((0..<3).map { seed in lose(seed: seed) { $0.sync() }.last.kind } == [0, 1, 2])
        #expect(lose(after: lose { $0.sync() }.evidence) { $0.sync() }.last.kind == 1)
    }

    @Test("it is of the kind that the leader doesn't sync", arguments: paces, 0..<3)
    func leader(pace: Double, kind: Int) {
        #expect(lose(members: 3, pace: pace) { $0.sync(on: $0.kind == kind ? [1, 2] : [0, 1]) }.last.kind == kind)
    }

    @Test("it has the one kind and order of nodes that show an early answer", arguments: paces, 0..<9)
    func order(pace: Double, choice: Int) {
        let isEarly = { (request: Request) in request.kind == choice / 3 && request.order[0] == choice % 3 }
        #expect(isEarly(lose(members: 3, pace: pace) { $0.sync(on: $0.order.prefix(isEarly($0) ? 1 : 2)) }.last))
    }

    @Test("a harmless change after each sync doesn't hide one in the log", arguments: paces, 0..<3)
    func harmless(pace: Double, kind: Int) {
        let loss = lose(pace: pace) { $0.sync(leaving: $0.kind == kind ? ["/trace", "/log"] : ["/trace"]) }
        #expect(loss.last.kind == kind)
    }

    @Test("it is of a kind that adds unusually little to the log", arguments: 0..<3)
    func small(kind: Int) {
        #expect(lose { [0: FolderImage.Changes(synced: ["/log"], growth: $0.kind == kind ? 9 : 80)] }.last.kind == kind)
    }

    @Test("it is of a kind whose value reaches the log late", arguments: 1..<3)
    func unmarked(kind: Int) {
        let loss = lose(showsMarkers: false, bufferedKinds: [kind]) {
            [0: FolderImage.Changes(synced: ["/log"], markers: $0.kind == kind ? [] : ["a"])]
        }
        #expect(loss.last.kind == kind && !loss.evidence.areBatchesTested)
    }

    @Test("it is a rare one that leaves changes in the log", arguments: [4, 7, 10, 19])
    func rare(period: Int) {
        #expect(lose { $0.sync(leaving: $0.number % period == 0 ? ["/log"] : []) }.last.number % period == 0)
    }

    @Test("each kind that leaves changes in the log needs a loss of its own", arguments: [0.02, 0.1, 0.4])
    func severalLosses(pace: Double) {
        var evidence = SyncEvidence()
        var kinds: Set<Int> = []
        for needsLoss in [true, true, true, false] {
            let loss = lose(pace: pace, after: evidence) { $0.sync(leaving: ["/log"]) }
            evidence = loss.evidence
            kinds.insert(loss.last.kind)
            #expect(evidence.needsLoss == needsLoss && (evidence.gap != nil) == needsLoss)
        }
        #expect(kinds.count == 3)
    }

    @Test("a doubt that doesn't come again prevents a pass")
    func once() {
        let loss = lose(members: 3) { $0.sync(on: $0.order.prefix($0.number == 2 ? 1 : 2)) }
        #expect(loss.evidence.gap?.contains("before most nodes") == true)
    }

    @Test("a pass needs a request that was aimed at an unsynced write, if the service has any")
    func witness() {
        var evidence = lose { $0.sync() }.evidence
        var writes = Self.writes
        writes.hasWitnesses = true
        evidence.add(WriteTrail(writes, members: 1, after: evidence, seed: 0))
        #expect(evidence.needsLoss && evidence.gap?.hasPrefix("no read has met") == true)
        evidence.noteWitnesses(atRest: false)
        #expect(evidence.needsLoss && evidence.gap?.contains("stayed busy") == true)
        evidence.noteWitnesses(atRest: true)
        #expect(evidence.gap == nil)
    }

    @Test("a loss in a gap undoes a pass, until all kinds of write have been followed again")
    func cut() {
        var evidence = lose { $0.sync() }.evidence
        var trail = WriteTrail(Self.writes, members: 1, after: evidence, seed: 0)
        trail.cutGaps = [SyncGap(kind: 1, syncs: 1, after: "/log", before: "/log")]
        evidence.add(trail)
        #expect(evidence.needsLoss && evidence.gap?.hasPrefix("writes take several syncs") == true)
        #expect(lose(pace: 6, after: evidence) { $0.sync() }.evidence.gap != nil)
        #expect(lose(after: evidence) { $0.sync() }.evidence.gap == nil)
    }

    @Test("after a first loss in a gap, the second follows an answer, and can't complete the evidence")
    func answerAfterCut() {
        var evidence = SyncEvidence()
        var trail = WriteTrail(Self.writes, members: 1, after: evidence, seed: 0)
        trail.cutGaps = [SyncGap(kind: 1, syncs: 1, after: "/log", before: "/log")]
        evidence.add(trail)
        let second = lose(after: evidence) { $0.sync() }.evidence
        #expect(evidence.isAnswerDue && !second.isAnswerDue && second.needsLoss)
        #expect(lose(after: second) { $0.sync() }.evidence.gap == nil)
    }

    @Test("a gap that was spared prevents a pass until it has had a loss")
    func spared() {
        let gap = SyncGap(kind: 1, syncs: 1, after: "/log", before: "/log")
        var evidence = SyncEvidence()
        var sparing = WriteTrail(Self.writes, members: 1, after: evidence, seed: 0)
        var cutting = sparing
        sparing.sparedGaps = [gap]
        cutting.cutGaps = [gap]
        evidence.add(sparing)
        #expect(lose(after: evidence) { $0.sync() }.evidence.gap?.hasPrefix("writes take several syncs") == true)
        evidence.add(cutting)
        #expect(lose(after: evidence) { $0.sync() }.evidence.gap == nil)
    }

    @Test("losses that test nothing new come to an end, without a pass")
    func fruitless() {
        var evidence = SyncEvidence()
        repeat {
            evidence = lose(members: 3, pace: 2, after: evidence) { $0.sync(on: $0.order) }.evidence
        } while evidence.needsLoss && evidence.losses < 10
        #expect(evidence.losses == 4 && evidence.gap != nil)
    }

    @Test("a change that met an answer by chance is forgotten if the next loss doesn't see it")
    func chance() {
        let first = lose { $0.sync(leaving: $0.number == 2 ? ["/log"] : []) }.evidence
        #expect(first.gap?.hasPrefix("a cas was answered with unsynced changes in $DATA/log") == true)
        #expect(lose(after: first) { $0.sync() }.evidence.gap == nil)
    }

    @Test("a later loss comes at once when a write leaves changes")
    func atFirstSight() {
        let first = lose { $0.sync(leaving: $0.number == 2 ? ["/log"] : []) }.evidence
        let second = lose(after: first) { $0.sync(leaving: $0.number == 6 ? ["/log"] : []) }
        #expect(second.last.number == 6 && second.evidence.tested == [.unsynced(kind: "a delete", file: "$DATA/log")])
    }

    @Test("a node between two syncs is only behind if a majority has finished")
    func behind() {
        let request = Request(number: 1, kind: 0, order: [])
        let changes = request.sync(on: [0, 1]).merging(request.sync(on: [2], leaving: ["/log"])) { $1 }
        let write = FollowedWrite(kind: 0, rotation: 0, changes, waiting: [2])
        #expect(write.left.isEmpty && write.syncedMembers == 2)
        #expect(FollowedWrite(kind: 0, rotation: 0, changes).left.count == 1)
        #expect(FollowedWrite(kind: 0, rotation: 0, changes.filter { $0.key > 0 }, waiting: [2]).left.count == 1)
    }

    @Test("a cluster that is too slow for the survey doesn't pass")
    func tooSlow() {
        let loss = lose(members: 3, pace: 2) { $0.sync(on: $0.order) }
        #expect(loss.last.number == 5)
        #expect(loss.evidence.gap?.hasPrefix("too few writes") == true)
    }

    @Test("a sound store's loss comes within a batch, with or without markers", arguments: paces, [true, false])
    func lastBatch(pace: Double, showsMarkers: Bool) {
        let losses = [
            lose(pace: pace, showsMarkers: showsMarkers) { $0.sync(leaving: ["/trace"]) },
            lose(members: 3, pace: pace, showsMarkers: showsMarkers) { $0.sync(on: $0.order.prefix(2)) },
        ]
        for loss in losses { #expect(loss.evidence.writes == loss.last.number + 1 && loss.evidence.gap == nil) }
    }

    @Test("a slow batch ends a trail before half of it is answered", arguments: [true, false])
    func slowLastBatch(isSlow: Bool) {
        let earlier = lose { $0.sync(leaving: $0.kind == 1 ? ["/log"] : []) }.evidence
        var trail = WriteTrail(Self.writes, members: 1, after: earlier, seed: 0)
        let write = FollowedWrite(kind: 0, rotation: 0, [0: FolderImage.Changes(synced: ["/log"])])
        let afterBatch = trail.goesOn(afterBatch: write, Self.answered)
        let afterSingle = trail.goesOn(after: write, timeShare: 10)
        #expect(afterBatch && afterSingle)
        let goesOn = trail.goesOn(
            inBatch: write, BlackoutProgress(open: 29, answers: 3), isFirst: false, isSlow: isSlow)
        #expect(goesOn == !isSlow && trail.testsBatch == isSlow)
    }

    @Test("a suspect write and a batch each need a loss", arguments: paces, [true, false])
    func suspectBeforeBatch(pace: Double, skipsIndex: Bool) {
        let store = { (request: Request) in
            skipsIndex
                ? request.sync(request.kind == 1 ? ["/log"] : ["/log", "/index"])
                : request.sync(leaving: request.kind == 1 ? ["/log"] : [])
        }
        let first = lose(pace: pace, store)
        #expect(first.last.kind == 1 && first.evidence.gap?.contains("to test a batch") == true)
        #expect(lose(pace: pace, after: first.evidence, store).evidence.gap == nil)
    }

    @Test("no batch takes the place of a write that stands out", arguments: [2, 3, 7])
    func standsOut(period: Int) {
        let isRare = { (request: Request) in request.number % period == 0 }
        #expect(!lose { $0.sync(leaving: isRare($0) ? ["/log"] : []) }.evidence.areBatchesTested)
        #expect(!lose(members: 3) { $0.sync(on: isRare($0) ? [1, 2] : [0, 1, 2]) }.evidence.areBatchesTested)
    }

    @Test("it waits until each kind of write has reached each shard")
    func shards() {
        let loss = lose(members: 3, pace: 0.2) { request in
            let isLateDelete = request.number == 36
            return request.sync(isLateDelete ? [] : ["/log"], on: [request.kind == 2 ? 0 : request.number / 3 % 3])
        }
        #expect(loss.evidence.unsyncedKind == "a delete")
    }
}
