import LoadGeneration

/// Chooses the write after which no more syncs pass, among those that go out one at a time before a loss of power.
///
/// The next sync would make up for a write that wasn't durable, so only the last write is really tested. The trail first
/// surveys each kind of write with each order of the members. Then it aims: it ends at a write that looks least durable.
///
/// Batches go out in between. If no single write stands out, the trail ends within a batch. If only a batch is left
/// to test, there is no survey.
struct WriteTrail {
    private struct Step {
        let write: FollowedWrite
        /// The names of the files in which it has left changes.
        let left: Set<String>
        /// The doubts that a loss of power right after it would test, except those about skipped files.
        let exposed: Set<SyncDoubt>
    }

    /// A higher rank makes a better last write.
    private struct Rank: Comparable {
        let doubts: Int
        /// How often its synced files were synced by any write. A file that all others need counts most.
        let backing: Int
        /// The files in which it has left changes, of those that are synced at other times.
        let leftFiles: Int
        /// Higher the less it has added to its files, if that is unusually little or its marker comes late. The rest may be
        /// in a buffer.
        let smallness: Int

        func isClose(to other: Rank, within syncs: Int) -> Bool {
            (doubts, leftFiles, smallness) == (other.doubts, other.leftFiles, other.smallness)
                && backing <= other.backing + syncs
        }

        static func < (first: Rank, second: Rank) -> Bool {
            (first.doubts, -first.backing, first.leftFiles, first.smallness) < (
                second.doubts, -second.backing, second.leftFiles, second.smallness
            )
        }
    }

    /// The time after which it ends in any case, as a multiple of the usual time.
    private static let longest = 10.0
    /// A write without a value should add at least a key and a header to its files.
    private static let leastGrowth = 16
    /// The users' own writes differ, and a rare one may have a gap of its own.
    private static let fewestOfUsers = 64

    let writes: BlackoutWrites
    private let members: Int
    private let earlier: SyncEvidence
    /// The kind that ends it if all look alike. A bug may show in no file.
    private let favouredKind: Int
    private var steps: [Step] = []
    /// The writes since it has begun to aim, and the one that it tries to repeat.
    private var aimed = 0
    private var target: FollowedWrite?
    private var hasEnded = false
    private(set) var batches: BatchSeries
    /// The number of single writes before the latest batch.
    private var countAtBatch = 0
    /// Whether the next batch is to end it in place of the latest write.
    private var wantsLastBatch = false
    private var hasEndedInBatch = false
    /// Whether its time or its writes have run out.
    private var isLate = false
    /// Those of earlier trails too.
    private(set) var gaps: SyncGaps
    /// The gaps in which it has ended, at one member or at several.
    var cutGaps: Set<SyncGap> = []
    /// Those that it has met, and left to a later loss.
    var sparedGaps: Set<SyncGap> = []
    /// The kinds of write whose marker has reached the disks only with the next write.
    var bufferedKinds: Set<Int> = []
    /// See ``Withholding/lateFile``; nil unless that has cut the trail short.
    var lateFile: String?

    init(_ writes: BlackoutWrites, members: Int, after earlier: SyncEvidence, seed: UInt64) {
        self.writes = writes
        self.members = members
        self.earlier = earlier
        batches = BatchSeries(writes, members: members, cleared: earlier.clearedSuspicions)
        gaps = earlier.gaps
        gaps.spansKeys = writes.spansKeys
        favouredKind = (Int(seed % UInt64(writes.kinds.count)) + earlier.losses) % writes.kinds.count
    }

    var count: Int { steps.count }

    /// The position of the member that should sync first in the next write. Nil for the first write, which all members
    /// sync at once to show how long an answer takes.
    func rotation(for kind: Int) -> Int? {
        guard count > 0 else { return nil }
        if let target, target.kind == kind, target.rotation != nil { return target.rotation }
        return steps(of: kind).count % members
    }

    /// Takes a write that was answered, and returns whether another should follow.
    ///
    /// - Parameter timeShare: how much of the usual time for all writes has passed.
    mutating func goesOn(after write: FollowedWrite, timeShare: Double) -> Bool {
        append(write)
        if !earlier.needsBatch { batches.singles.writes.append(write) }
        let isForced = write.synced.isEmpty || isLate || testsOpenDoubt
        isLate = count >= writes.most || timeShare >= Self.longest
        let isDue = isForced || isLate || isReady(timeShare: timeShare)
        wantsLastBatch = isDue && !isForced && prefersBatch
        hasEnded = isDue && !wantsLastBatch
        return !hasEnded
    }

    /// Whether a loss now would test a doubt, which may not come again. The first trail waits for a better write.
    private var testsOpenDoubt: Bool {
        guard earlier.uncutLosses > 0, let last = steps.last else { return false }
        return openDoubts.contains { tests($0, after: last) }
    }

    private mutating func isReady(timeShare: Double) -> Bool {
        if earlier.needsBatch { return batches.isFinished }
        return isSurveyed && batches.isFinished && !batches.singles.lacksShard(among: members)
            && endsByChoice(timeShare: timeShare)
    }

    private var prefersBatch: Bool {
        guard writes.widest > 0, !earlier.areBatchesTested, batches.isSufficient else { return false }
        return earlier.needsBatch || isOrdinary(count - 1, among: ranks(testing: []))
    }

    /// The batch that should go out now. They follow the survey, and then come now and again.
    mutating func takeBatch() -> (role: BlackoutRole, rotation: Int)? {
        if wantsLastBatch { return (.overlapping(count: writes.widest), steps.last?.write.rotation ?? 0) }
        guard writes.widest > 0, earlier.needsBatch || isSurveyed else { return nil }
        guard !batches.isFinished || (aimed == 0 && count >= countAtBatch + 32) else { return nil }
        return (batches.takeRole(), batches.count % members)
    }

    /// Takes the disks at new answers to a batch.
    ///
    /// - Parameter isSlow: whether the batch may run out of time before half of it is answered.
    mutating func goesOn(
        inBatch write: FollowedWrite, _ progress: BlackoutProgress, isFirst: Bool, isSlow: Bool = false
    ) -> Bool {
        // By then a member that syncs a batch in parts has had its chance to confirm too much.
        let isHalfAnswered = progress.answers >= max(isSlow ? 0 : progress.open, writes.fewestAnswers)
        if batches.ends(at: write, areFirst: isFirst) || (wantsLastBatch && isHalfAnswered) { end(inBatch: write) }
        return !hasEnded
    }

    /// Takes the disks when no more answers to a batch come.
    mutating func goesOn(afterBatch write: FollowedWrite, _ progress: BlackoutProgress) -> Bool {
        countAtBatch = count
        if batches.ends(after: write, progress) { end(inBatch: write) }
        return !hasEnded
    }

    private mutating func end(inBatch write: FollowedWrite) {
        append(write)
        hasEnded = true
        hasEndedInBatch = true
    }

    /// Takes the end back, because something else has made the last write durable.
    mutating func reopen() {
        hasEnded = false
        hasEndedInBatch = false
    }

    private mutating func append(_ write: FollowedWrite) {
        // A batch reaches several shards, but each of its writes only one.
        let isSharded = write.kind == FollowedWrite.batchKind && steps.allSatisfy { $0.exposed.contains(.minority) }
        var exposed: Set<SyncDoubt> = isSharded || 2 * write.syncedMembers <= members ? [.minority] : []
        for (kind, name) in writes.kinds.enumerated() {
            let latest = kind == write.kind ? write : steps.last { $0.write.kind == kind }?.write
            for change in write.unsynced.intersection(latest?.left ?? []) {
                exposed.insert(.unsynced(kind: name, file: change.file.name))
            }
        }
        steps.append(Step(write: write, left: Set(write.left.map(\.file.name)), exposed: exposed))
    }

    private func steps(of kind: Int) -> [Step] { steps.filter { $0.write.kind == kind } }

    // MARK: The last write

    private mutating func endsByChoice(timeShare: Double) -> Bool {
        // The first half only looks for a write without a sync.
        guard 2 * count > writes.most || timeShare > 0.5 else { return false }
        guard !writes.spansKeys || count >= Self.fewestOfUsers || timeShare >= Self.longest / 2 else { return false }
        let turn = writes.kinds.count
        let open = openDoubts
        let ranks = ranks(testing: open)
        let own = ranks[count - 1]
        let testsAll = own.doubts == open.count
        // A rare write may not come again.
        if own == ranks.max() {
            if ranks.dropLast().suffix(2 * turn).allSatisfy({ $0.doubts < own.doubts }) { return true }
            if testsAll, ranks.dropLast().suffix(surveyTurns * turn).allSatisfy({ $0 < own }) { return true }
        }
        guard timeShare >= 1 || count + 5 * turn >= writes.most else { return false }
        aimed += 1
        // A doubt may still be tested, or turn out to have been chance.
        let timeLimit = aimed <= 2 * turn ? Self.longest / 2 : 2
        let hasTime = timeShare < timeLimit && count + 2 * turn < writes.most
        let bestOfAll = best(of: ranks[...])
        let missesOddWrite = aimed <= 8 * turn && own < ranks[bestOfAll] && !isOrdinary(bestOfAll, among: ranks)
        let waits = hasTime && (!testsAll || missesOddWrite)
        // The best write gets one turn to come again. Then the best of the recent ones will do.
        let best = aimed <= turn || waits ? bestOfAll : best(of: ranks.suffix(2 * turn))
        target = steps[best].write
        // Each write adds to the backing of its own files, so two alike may outrank each other for ever.
        let isAlike = aimed > 4 * turn && own.isClose(to: ranks[best], within: members)
        return !waits && (best == count - 1 || isAlike)
    }

    /// Whether a write looks no worse than most new keys with the same order of members. A batch then tests as much.
    private func isOrdinary(_ place: Int, among ranks: [Rank]) -> Bool {
        let step = steps[place]
        let suspects = batches.singles.suspectFiles(of: step.write)
        guard !steps.flatMap(\.write.synced).contains(where: { suspects.contains($0.name) }),
            ranks[place].smallness == 0
        else { return false }
        let doubts = openDoubts.filter { tests($0, after: step) }
        let isSharded = steps.allSatisfy { $0.write.syncedMembers == 1 }
        let members = Set(step.write.synced.map(\.member))
        // The kinds begin one by one, and have left no changes before that.
        let others = steps.indices.dropFirst(writes.kinds.count * (writes.kinds.count + 1) / 2).filter { $0 != place }
        let peers = others.map { steps[$0] }.filter { $0.write.kind == 0 && $0.write.rotation == step.write.rotation }
        let alike = peers.count { peer in
            doubts.allSatisfy { tests($0, after: peer) }
                && (isSharded || members.isSuperset(of: peer.write.synced.map(\.member)))
        }
        return peers.isEmpty ? doubts.isEmpty || step.write.kind == 0 : 3 * alike >= 2 * peers.count
    }

    private func best(of ranks: ArraySlice<Rank>) -> Int {
        let highest = ranks.max()
        let places = ranks.indices.filter { ranks[$0] == highest }
        return places.last { steps[$0].write.kind == favouredKind } ?? places.last ?? count - 1
    }

    private func ranks(testing open: Set<SyncDoubt>) -> [Rank] {
        var syncs: [FollowedWrite.File: Int] = [:]
        for file in steps.flatMap(\.write.synced) { syncs[file, default: 0] += 1 }
        let syncedNames = Set(syncs.keys.map(\.name))
        let usualGrowth = batches.singles.usualGrowth
        return steps.map { step in
            Rank(
                doubts: open.count { tests($0, after: step) },
                backing: step.write.synced.reduce(0) { $0 + syncs[$1, default: 0] },
                leftFiles: step.left.count(where: syncedNames.contains),
                smallness: smallness(of: step.write, beside: usualGrowth))
        }
    }

    private func smallness(of write: FollowedWrite, beside usualGrowth: Int) -> Int {
        // A sound kind may be small too, and must not end every trail.
        guard earlier.uncutLosses == 0 else { return 0 }
        if bufferedKinds.contains(write.kind), write.holders.contains([]) { return .max }
        let least = write.holders.isEmpty ? min(Self.leastGrowth, usualGrowth / 2) : usualGrowth / 2
        return write.growth < least ? write.growth.leadingZeroBitCount : 0
    }

    private func tests(_ doubt: SyncDoubt, after step: Step) -> Bool {
        if case .skipped(let file) = doubt { return !step.write.synced.contains(file) }
        return step.exposed.contains(doubt)
    }

    // MARK: Evidence

    private var surveyTurns: Int { min(max(2, members), 9) }

    private var isSurveyed: Bool { writes.kinds.indices.allSatisfy { isSurveyed(steps(of: $0)) } }

    private func isSurveyed(_ ofKind: [Step]) -> Bool {
        ofKind.count { $0.write.rotation != nil } >= surveyTurns
    }

    var isComplete: Bool { hasEnded && isSurveyed && (hasEndedInBatch || batches.isSufficient) }

    /// Only a loss can test a batch. A marker on the disks may still lack the record of its commit.
    var testsBatch: Bool { writes.widest == 0 || (wantsLastBatch && hasEndedInBatch) }

    var unsyncedKind: String? {
        guard let last = steps.last?.write, last.synced.isEmpty else { return nil }
        return last.kind == FollowedWrite.batchKind ? "a write in a batch" : writes.kinds[last.kind]
    }

    /// The doubts of this trail and of earlier ones that no earlier loss has tested.
    ///
    /// Work in the background raises none: a file counts only if most writes sync it, or each write of a kind changes it.
    var openDoubts: Set<SyncDoubt> {
        guard !earlier.needsBatch else { return [] }
        var doubts = earlier.untested
        if steps.contains(where: { $0.exposed.contains(.minority) }) { doubts.insert(.minority) }
        let copies = steps.reduce(0) { $0 + $1.write.syncedMembers }
        let syncs = steps.flatMap(\.write.synced)
        let logs = Set(steps.flatMap(\.left)).filter { name in 2 * syncs.count { $0.name == name } > copies }
        for (kind, name) in writes.kinds.enumerated() {
            let own = steps(of: kind)
            var files = logs.intersection(own.flatMap { batches.singles.suspectFiles(of: $0.write) })
            if isSurveyed(own), let first = own.first {
                files.formUnion(own.reduce(first.left) { $0.intersection($1.left) })
                let needed = own.reduce(first.write.synced) { $0.intersection($1.write.synced) }
                doubts.formUnion(steps.flatMap { needed.subtracting($0.write.synced) }.map(SyncDoubt.skipped))
            }
            doubts.formUnion(files.map { .unsynced(kind: name, file: $0) })
        }
        return doubts.subtracting(earlier.tested)
    }

    /// The open doubts, without earlier ones about a file that it has waited for in vain. A server's own work on its
    /// log may meet an answer by chance, and no loss could ever test that.
    var lastingDoubts: Set<SyncDoubt> {
        guard isComplete, aimed > 0 else { return openDoubts }
        return openDoubts.filter { doubt in doubt == .minority || steps.contains { tests(doubt, after: $0) } }
    }

    /// None if a further write has begun, whose syncs may have passed.
    var testedDoubts: Set<SyncDoubt> {
        guard hasEnded, let last = steps.last else { return [] }
        return last.exposed.union(openDoubts.filter { tests($0, after: last) })
    }
}
