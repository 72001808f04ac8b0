import LoadGeneration
import UserText

/// Plans the batches of a ``WriteTrail``, and tells which answer should end it. A batch goes out during a write's sync.
struct BatchSeries {
    /// A sign that a batch is less durable than single writes. A sound store may show it too, so it ends only one trail.
    enum Suspicion { case missingMarker, missingSync, abandonedLog, fewCopies }

    var singles = SingleWrites()
    /// The batches that got enough answers.
    private(set) var count = 0
    /// The batch that first seemed to leave a log unsynced. A few more show whether that was chance.
    private var suspect: Int?
    /// What a batch has shown at some members, while the others may hide its loss.
    private(set) var objection: String?
    /// The reason for which it has ended the trail.
    private(set) var suspicion: Suspicion?
    /// Whether a batch is still to be a ``BlackoutRole/rival``, and whether the latest is one.
    private var wantsRival: Bool
    private var isRival = false
    private let writes: BlackoutWrites
    private let members: Int
    /// Those that an earlier loss has tested.
    private let cleared: Set<Suspicion>

    init(_ writes: BlackoutWrites, members: Int, cleared: Set<Suspicion>) {
        self.writes = writes
        self.members = members
        self.cleared = cleared
        wantsRival = writes.hasRivals
    }

    /// Whether each answer of a batch is held against the disks' contents.
    var followsMarkers: Bool { !cleared.contains(.missingMarker) && singles.fewestHolders > 0 }

    /// Each member syncs first once.
    var isFinished: Bool { writes.widest == 0 || count >= max(3, min(members, 9), suspect.map { $0 + 4 } ?? 0) }

    /// Whether a trail that has run out of time has had enough of them.
    var isSufficient: Bool { isFinished || (suspect == nil && count > 0) }

    /// The writes of the next one. Some bugs need a batch as large as the load's. That comes first, since any batch may
    /// end the trail.
    var width: Int {
        guard count != 1 else { return 1 }
        return count < 3 || (suspect != nil && !isFinished) ? writes.widest : 2
    }

    /// A rival has one try, since a store may refuse it.
    mutating func takeRole() -> BlackoutRole {
        isRival = wantsRival && count > 0
        guard isRival else { return .overlapping(count: width) }
        wantsRival = false
        return .rival
    }

    /// Takes the disks at new answers. The trail ends if those have less than each single write.
    mutating func ends(at answers: FollowedWrite, areFirst: Bool) -> Bool {
        guard followsMarkers, singles.lacksMarker(answers) else {
            return areFirst && singles.lacksSyncs(answers) && ends(for: .missingSync)
        }
        let usual = singles.fewestHolders
        if let copies = answers.holders.map(\.count).min(), (1..<usual).contains(copies) {
            objection =
                "single writes were on at least \(usual) disks when answered, but one in a batch was on \(copies)"
        }
        return ends(for: .missingMarker)
    }

    /// Takes the disks after the last answer. The trail ends if the batch has left a log unsynced.
    mutating func ends(after batch: FollowedWrite, _ progress: BlackoutProgress) -> Bool {
        if !isRival, progress.answers >= min(width, writes.fewestAnswers) { count += 1 }
        let abandoned = singles.abandonedLogs(of: batch)
        guard let log = abandoned.min(by: { ($0.member, $0.name) < ($1.member, $1.name) }) else {
            return progress.open == 0 && suspect == nil && singles.hasTooFewCopies(batch) && ends(for: .fewCopies)
        }
        guard members > 1 else { return ends(for: .abandonedLog) }
        guard suspect != nil || 2 * Set(abandoned.map(\.member)).count > members else {
            suspect = count
            return false
        }
        objection = "node \(log.member) syncs \(Printable.line(log.name)) for single writes, but not for each batch"
        return true
    }

    private mutating func ends(for reason: Suspicion) -> Bool {
        guard !cleared.contains(reason) else { return false }
        suspicion = reason
        return true
    }
}
