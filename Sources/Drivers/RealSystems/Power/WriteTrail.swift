import LoadGeneration

/// Chooses the write after which no more syncs pass, among those that go out one at a time before a loss of power.
///
/// The next sync would make up for a write that wasn't durable, so only the last write is really tested. The trail first
/// surveys each kind of write with each order of the members. Then it aims: it ends at a write that looks least durable.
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
        /// Higher the less it has added to its files, if that is unusually little. The rest may be in a buffer.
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
    /// How often writes have overlapped, and the number of single writes at the latest time.
    private(set) var overlaps = 0
    private var countAtOverlap = 0
    /// The overlap whose batch first seemed to leave a log unsynced. A few more show whether that was chance.
    private var suspectedOverlap: Int?
    /// A log that batches leave unsynced at one of several members. The others may hide its loss.
    private(set) var abandonedLog: FollowedWrite.File?
    /// See ``Withholding/lateFile``; nil unless that has cut the trail short.
    var lateFile: String?

    init(_ writes: BlackoutWrites, members: Int, after earlier: SyncEvidence, seed: UInt64) {
        self.writes = writes
        self.members = members
        self.earlier = earlier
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
        let isForced = write.synced.isEmpty || count >= writes.most || timeShare >= Self.longest
        hasEnded = isForced || (isSurveyed && overlaps >= neededOverlaps && endsByChoice(timeShare: timeShare))
        return !hasEnded
    }

    /// Whether the next writes should overlap. They do so after the survey, with each order, and then now and again.
    var wantsOverlap: Bool {
        writes.widest > 0 && isSurveyed && (overlaps < neededOverlaps || (aimed == 0 && count >= countAtOverlap + 32))
    }

    private var neededOverlaps: Int {
        writes.widest == 0 ? 0 : max(surveyTurns, suspectedOverlap.map { $0 + 4 } ?? 0)
    }

    /// How many writes should go out during the next one's sync. Some bugs need a batch as large as the load's.
    /// That comes first, since any overlap may end the trail.
    var overlapWidth: Int {
        guard overlaps != 1 else { return 1 }
        let isWide = overlaps < (suspectedOverlap == nil ? min(3, surveyTurns) : neededOverlaps)
        return isWide ? writes.widest : 2
    }

    /// Takes the first answer to the writes during another one's sync. It ends the trail if it has less than each single write.
    mutating func goesOn(afterOverlap write: FollowedWrite) -> Bool {
        overlaps += 1
        countAtOverlap = count
        hasEnded =
            !neededFiles.isSubset(of: write.synced) || steps.allSatisfy { write.syncedMembers < $0.write.syncedMembers }
        if hasEnded { append(write) }
        return !hasEnded
    }

    /// Takes the last answer to those writes. It ends the trail if they have left a log unsynced.
    ///
    /// - Parameter isAnswered: false if some are still under way.
    mutating func goesOn(afterBatch write: FollowedWrite, isAnswered: Bool = true) -> Bool {
        let abandoned = abandonedLogs(of: write)
        if abandoned.isEmpty {
            hasEnded = isAnswered && suspectedOverlap == nil && hasTooFewCopies(write)
        } else if members == 1 {
            hasEnded = true
        } else {
            hasEnded = suspectedOverlap != nil || 2 * Set(abandoned.map(\.member)).count > members
            suspectedOverlap = overlaps
            if hasEnded { abandonedLog = abandoned.min { ($0.member, $0.name) < ($1.member, $1.name) } }
        }
        if hasEnded { append(write) }
        return !hasEnded
    }

    /// Whether fewer members have synced all of a batch than any single write.
    private func hasTooFewCopies(_ batch: FollowedWrite) -> Bool {
        let logs = batch.behind.filter { file in
            isCleanLog(file) && steps.allSatisfy { $0.write.synced.contains { $0.name == file.name } }
        }
        let finished = Set(batch.synced.map(\.member)).subtracting(logs.map(\.member))
        return !logs.isEmpty && steps.allSatisfy { finished.count < $0.write.syncedMembers }
    }

    /// The logs that a batch has changed, and whose members ask for no sync.
    func abandonedLogs(of write: FollowedWrite) -> Set<FollowedWrite.File> {
        write.behind.intersection(write.abandoned).filter(isCleanLog)
    }

    /// Whether single writes sync a file when they change it.
    private func isCleanLog(_ file: FollowedWrite.File) -> Bool {
        let synced = steps.count { $0.write.synced.contains(file) }
        // The load may have left older changes, which say nothing about single writes.
        let abandoned = steps.count { $0.write.abandoned.contains(file) && $0.write.behind.contains(file) }
        return synced > 2 * abandoned && !steps.contains { $0.left.contains(file.name) }
    }

    private var neededFiles: Set<FollowedWrite.File> {
        steps.reduce(steps[0].write.synced) { $0.intersection($1.write.synced) }
    }

    /// Takes the end back, because something else has made the last write durable.
    mutating func reopen() { hasEnded = false }

    private mutating func append(_ write: FollowedWrite) {
        var exposed: Set<SyncDoubt> = 2 * write.syncedMembers <= members ? [.minority] : []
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
        let waits = !testsAll && timeShare < timeLimit && count + 2 * turn < writes.most
        // The best write gets one turn to come again. Then the best of the recent ones will do.
        let best = best(of: aimed <= turn || waits ? ranks[...] : ranks.suffix(2 * turn))
        target = steps[best].write
        // Each write adds to the backing of its own files, so two alike may outrank each other for ever.
        let isAlike = aimed > 4 * turn && own.isClose(to: ranks[best], within: members)
        return !waits && (best == count - 1 || isAlike)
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
        // A sound kind may be small too, and must not end every trail.
        let usualGrowth = earlier.losses == 0 ? steps.reduce(0) { $0 + $1.write.growth } / count : 0
        return steps.map { step in
            Rank(
                doubts: open.count { tests($0, after: step) },
                backing: step.write.synced.reduce(0) { $0 + syncs[$1, default: 0] },
                leftFiles: step.left.count(where: syncedNames.contains),
                smallness: 2 * step.write.growth < usualGrowth ? step.write.growth.leadingZeroBitCount : 0)
        }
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

    var isComplete: Bool {
        let leastOverlaps = suspectedOverlap == nil ? min(1, neededOverlaps) : neededOverlaps
        return hasEnded && isSurveyed && overlaps >= leastOverlaps
    }

    var unsyncedKind: String? { steps.last.flatMap { $0.write.synced.isEmpty ? writes.kinds[$0.write.kind] : nil } }

    /// The doubts of this trail and of earlier ones that no earlier loss has tested.
    ///
    /// Work in the background raises none: a file counts only if most writes sync it, or each write of a kind changes it.
    var openDoubts: Set<SyncDoubt> {
        var doubts = earlier.untested
        if steps.contains(where: { $0.exposed.contains(.minority) }) { doubts.insert(.minority) }
        let copies = steps.reduce(0) { $0 + $1.write.syncedMembers }
        let syncs = steps.flatMap(\.write.synced)
        let logs = Set(steps.flatMap(\.left)).filter { name in 2 * syncs.count { $0.name == name } > copies }
        for (kind, name) in writes.kinds.enumerated() {
            let own = steps(of: kind)
            var files = logs.intersection(own.flatMap(\.left))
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
