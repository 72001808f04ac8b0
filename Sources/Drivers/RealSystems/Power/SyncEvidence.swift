import LoadGeneration
import UserText

/// What the losses of power of all members have shown in one trial.
struct SyncEvidence {
    /// After this many losses that have tested nothing new, another one hardly will.
    private static let mostFruitlessLosses = 4

    /// The time of a further loss, for advice.
    var nextTime = "30s"
    /// Whether further losses have followed the window. More planned ones would then do no better.
    var isRepeated = false
    private(set) var gaps = SyncGaps()
    /// Whether the latest loss came in a gap. The writes may have further ones.
    private var isCut = false
    /// Gaps that were met, and have had no loss yet.
    private var sparedGaps: Set<SyncGap> = []
    private(set) var losses = 0
    /// Those that didn't come in a gap.
    private(set) var uncutLosses = 0
    private var fruitlessLosses = 0
    private(set) var writes = 0
    /// Whether a loss has come right after an answer, and after enough writes of each kind that met no untested gap.
    private(set) var isComplete = false
    private(set) var tested: Set<SyncDoubt> = []
    private(set) var untested: Set<SyncDoubt> = []
    /// The kind of a write that has ended a trail because nothing was synced for it.
    private(set) var unsyncedKind: String?
    private(set) var lateFile: String?
    private(set) var areBatchesTested = false
    private(set) var clearedSuspicions: Set<BatchSeries.Suspicion> = []
    /// See ``BatchSeries/objection``.
    private var objection: String?
    private var areWritesRead = true
    /// Whether requests can be aimed at a write that isn't durable yet, and whether some have been.
    private var needsWitness = false
    private(set) var isWitnessed = false
    /// Whether such requests have gone out while some process never came to rest.
    private var hasLackedRest = false

    /// Whether only a batch is left to test.
    var needsBatch: Bool { isComplete && untested.isEmpty && !areBatchesTested }

    /// Whether the next loss should ignore all gaps. A store may have so many that no loss would ever follow an answer.
    var isAnswerDue: Bool { losses == 1 && isCut }

    /// Whether another loss could bring a pass nearer.
    var needsLoss: Bool { lastingDoubt == nil && openTest != nil && fruitlessLosses < Self.mostFruitlessLosses }

    mutating func add(_ trail: WriteTrail) {
        let earlier = testCount
        let hasSoughtGaps = !isAnswerDue && trail.sparedGaps.isEmpty
        isCut = !trail.cutGaps.isEmpty
        gaps = trail.gaps
        gaps.note(lossIn: trail.cutGaps)
        sparedGaps = sparedGaps.union(trail.sparedGaps).subtracting(trail.cutGaps).filter { [gaps] in
            $0.kind != SyncGap.backgroundKind || !gaps.openGaps(from: [$0.after], to: [$0.before]).isEmpty
        }
        losses += 1
        if !isCut { uncutLosses += 1 }
        lateFile = lateFile ?? trail.lateFile
        objection = objection ?? trail.batches.objection
        if trail.testsBatch { areBatchesTested = true }
        if let suspicion = trail.batches.suspicion { clearedSuspicions.insert(suspicion) }
        areWritesRead = trail.writes.areRead
        needsWitness = trail.writes.hasWitnesses
        writes += trail.count
        isComplete = !isCut && hasSoughtGaps && (isComplete || trail.isComplete)
        tested.formUnion(trail.testedDoubts)
        untested = trail.lastingDoubts.subtracting(tested)
        unsyncedKind = trail.unsyncedKind ?? unsyncedKind
        if !isCut, testCount == earlier { fruitlessLosses += 1 }
    }

    /// - Parameter atRest: whether all processes were idle before and after them. If not, they may have missed the writes.
    mutating func noteWitnesses(atRest: Bool) {
        if atRest { isWitnessed = true } else { hasLackedRest = true }
    }

    private var testCount: Int {
        tested.count + clearedSuspicions.count + [isComplete, areBatchesTested, lateFile != nil].count { $0 }
    }

    /// Why those losses don't justify a pass; nil if they do, or if there were none.
    var gap: String? {
        guard lastingDoubt == nil, let openTest else { return lastingDoubt }
        let advice = needsBatch && !isCut ? "; if writes are slow, try a longer --timeout" : ""
        guard !isRepeated else { return "\(openTest), \(losses) losses of power weren't enough\(advice)" }
        return "\(openTest), add more faults like '\(nextTime) power-off all for 1s'"
    }

    /// One that no further loss can remove.
    private var lastingDoubt: String? {
        guard areWritesRead else {
            return
                "not all keys were read after the loss of power; use a --key-count of at most \(BlackoutWrites.mostKeys)"
        }
        // A later write may have hidden its loss.
        if let unsyncedKind { return "\(unsyncedKind) was answered without a sync, though no read has shown a loss" }
        return objection.map { "\($0); the other nodes may have hidden a loss" }
    }

    /// What is left to test, as the first part of some advice.
    private var openTest: String? {
        guard losses > 0 else { return nil }
        if isCut || !sparedGaps.isEmpty {
            return "writes take several syncs; to test a loss of power in each gap between them"
        }
        if let lateFile, !isComplete, losses == 1 {
            return "the loss of power tested only a late sync of $DATA\(Printable.line(lateFile)); to test the writes"
        }
        guard isComplete else {
            return "too few writes were answered just before all nodes lost power; to test their syncs"
        }
        if let first = untested.map(\.description).min() { return "\(first); to test whether that loses data" }
        guard areBatchesTested else { return "no write was lost so far; to test a batch of writes" }
        guard needsWitness, !isWitnessed else { return nil }
        guard hasLackedRest else { return "no read has met an unsynced write; to test what it reveals" }
        return "a node or a client stayed busy while its syncs waited; to test what a read reveals then"
    }
}
