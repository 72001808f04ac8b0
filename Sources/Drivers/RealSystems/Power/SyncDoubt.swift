import LoadGeneration
import UserText

/// A sign that a write wasn't durable at its answer. Sound stores show such signs too, so only a loss of power at that
/// moment can tell.
enum SyncDoubt: Hashable {
    /// A kind of write has left unsynced changes in a file.
    case unsynced(kind: String, file: String)
    /// A write wasn't synced to a file that each write of another kind was synced to.
    case skipped(FollowedWrite.File)
    case minority

    var description: String {
        switch self {
        case .unsynced(let kind, let file): "\(kind) was answered with unsynced changes in \(Printable.line(file))"
        case .skipped(let file):
            "a write was answered without a sync of \(Printable.line(file.name)) on node \(file.member)"
        case .minority: "a write was answered before most nodes had synced it"
        }
    }
}

/// What the losses of power of all members have shown in one trial.
struct SyncEvidence {
    private static let example = "'30s power-off all for 1s'"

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
    private(set) var hasMissedMarker = false
    /// See ``BatchSeries/objection``.
    private var objection: String?
    private var areWritesRead = true

    mutating func add(_ trail: WriteTrail) {
        losses += 1
        lateFile = lateFile ?? trail.lateFile
        objection = objection ?? trail.batches.objection
        areBatchesTested = trail.areBatchesTested
        if trail.batches.hasMissedMarker { hasMissedMarker = true }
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
        guard isComplete else {
            return "too few writes were answered just before all nodes lost power, so their syncs weren't tested"
        }
        guard let first = untested.map(\.description).min() else {
            return areBatchesTested
                ? nil
                : "the loss of power tested a single write; to test a batch, add another fault like \(Self.example)"
        }
        let more = neededLosses == 1 ? "another fault" : "\(neededLosses) more faults"
        return "\(first); to test whether that loses data, add \(more) like \(Self.example)"
    }

    /// One loss tests all files that a kind of write leaves unsynced.
    private var neededLosses: Int {
        let kinds = untested.map { doubt -> String? in
            if case .unsynced(let kind, _) = doubt { kind } else { nil }
        }
        return Set(kinds).count + (areBatchesTested ? 0 : 1)
    }
}
