/// The syncs of one member, counted by their files and by the turns from one file to the next.
struct SyncSeries: Sendable {
    /// The file of a sync, or one that was removed before a sync.
    struct Label: Hashable, Sendable {
        enum State {
            case old
            /// The load has made the file, and this is its first sync.
            case new
            case removed
        }

        /// See ``FollowedWrite/File``. It is empty for the folder, and for any other sync.
        let name: String
        var state = State.old
    }

    /// The time just before a sync. For a removal, both labels are that file's.
    struct Moment: Hashable, Sendable {
        let previous: Label
        let next: Label
        /// Whether it is one sync later, when the answers that have waited for `next` are out.
        var isPast = false
    }

    private static let mostMoments = 1_000
    /// The first syncs may make files that exist from then on.
    private static let startSyncs = 16
    /// A recovery ends with this many syncs of the log.
    private static let syncsAfterRecovery = 4

    /// Those outside a recovery.
    private(set) var count = 0
    private var labels: [Label: Int] = [:]
    private var moments: [Moment: Int] = [:]
    private var latest: Label?
    private var latestMoment: Moment?
    private var recoverySyncs = 0

    var log: Label? { labels.max { $0.value < $1.value }?.key }
    var isRecovering: Bool { recoverySyncs > 0 }
    var hasStarted: Bool { count > Self.startSyncs }

    /// How often each moment has come that isn't one between two syncs of the log.
    var turns: [Moment: Int] {
        let log = log
        return moments.filter { moment, _ in Self.isTurn(moment, beside: log) }
    }

    private static func isTurn(_ moment: Moment, beside log: Label?) -> Bool {
        (moment.previous != log || moment.next != log) && (!moment.isPast || moment.next == log)
    }

    mutating func noteDeath() {
        latest = nil
        latestMoment = nil
        recoverySyncs = labels.isEmpty ? 0 : Self.syncsAfterRecovery
    }

    /// Takes a sync that is about to begin, and returns the turns that it is. A recovery has none.
    ///
    /// - Parameter removed: the files that have gone since the last one.
    mutating func note(_ label: Label, after removed: [Label]) -> [Moment] {
        guard !isRecovering else {
            if label == log { recoverySyncs -= 1 }
            return []
        }
        var past = latestMoment
        past?.isPast = true
        latestMoment = latest.map { Moment(previous: $0, next: label) }
        latest = label
        count += 1
        let present = [past, latestMoment].compactMap(\.self) + removed.map { Moment(previous: $0, next: $0) }
        if moments.count < Self.mostMoments {
            labels[label, default: 0] += 1
            for moment in present { moments[moment, default: 0] += 1 }
        }
        let log = log
        return present.filter { Self.isTurn($0, beside: log) }
    }
}
