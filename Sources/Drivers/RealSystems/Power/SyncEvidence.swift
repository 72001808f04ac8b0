import LoadGeneration
import UserText

/// What the losses of power of all members have shown in one trial.
struct SyncEvidence {
    /// What the next loss has to test, once the single writes have left no doubt.
    enum Errand: Equatable {
        case batch
        case cut(SyncGap)

        var gap: SyncGap? { if case .cut(let gap) = self { gap } else { nil } }
    }

    /// The time of a further loss, for advice.
    var nextTime = "30s"
    private(set) var gaps = SyncGaps()
    /// The gaps that a loss has tested, or that didn't come again.
    private var settledGaps: Set<SyncGap> = []
    private(set) var losses = 0
    private(set) var writes = 0
    /// Whether a loss has come right after an answer, and after enough writes of each kind.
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

    var errand: Errand? {
        guard isComplete, untested.isEmpty else { return nil }
        guard areBatchesTested else { return .batch }
        return openGaps.first.map(Errand.cut)
    }

    private var openGaps: [SyncGap] { gaps.all.filter { !settledGaps.contains($0) } }

    mutating func add(_ trail: WriteTrail) {
        if let gap = errand?.gap, trail.isCut || trail.hasMissedGap { settledGaps.insert(gap) }
        gaps = trail.gaps
        losses += 1
        lateFile = lateFile ?? trail.lateFile
        objection = objection ?? trail.batches.objection
        if trail.testsBatch { areBatchesTested = true }
        if let suspicion = trail.batches.suspicion { clearedSuspicions.insert(suspicion) }
        areWritesRead = trail.writes.areRead
        writes += trail.count
        if trail.isComplete { isComplete = true }
        tested.formUnion(trail.testedDoubts)
        untested = trail.lastingDoubts.subtracting(tested)
        unsyncedKind = trail.unsyncedKind ?? unsyncedKind
    }

    /// Why those losses don't justify a pass; nil if they do, or if there were none.
    var gap: String? {
        guard losses > 0 else { return nil }
        guard areWritesRead else {
            return
                "not all keys were read after the loss of power; use a --key-count of at most \(BlackoutWrites.mostKeys)"
        }
        // A later write may have hidden its loss.
        if let unsyncedKind { return "\(unsyncedKind) was answered without a sync, though no read has shown a loss" }
        if let objection { return "\(objection); the other nodes may have hidden a loss" }
        if let lateFile, !isComplete {
            return
                "the loss of power tested only a late sync of $DATA\(Printable.line(lateFile)); add another 'power-off all'"
        }
        let more = neededLosses == 1 ? "another fault" : "\(neededLosses) more faults"
        let advice = "add \(more) like '\(nextTime) power-off all for 1s'"
        guard isComplete else {
            return "too few writes were answered just before all nodes lost power to test their syncs; \(advice)"
        }
        if let first = untested.map(\.description).min() {
            return "\(first); to test whether that loses data, \(advice)"
        }
        if errand == .batch { return "no write was lost so far; to test a batch of writes, \(advice)" }
        guard let open = errand?.gap else { return nil }
        let subject = open.kind == FollowedWrite.batchKind ? "a batch of writes" : "a write"
        return "\(subject) takes several syncs; to test a loss of power between them, \(advice)"
    }

    /// One loss tests all files that a kind of write leaves unsynced.
    private var neededLosses: Int {
        let kinds = untested.map { doubt -> String? in
            if case .unsynced(let kind, _) = doubt { kind } else { nil }
        }
        return max(1, Set(kinds).count + (areBatchesTested ? 0 : 1) + openGaps.count)
    }
}
