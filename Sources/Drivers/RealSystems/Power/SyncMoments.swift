/// The moments under the load at which a member turns from one file to another, as in a checkpoint or at a log's end.
///
/// The few writes before a loss of power seldom meet one, so each moment gets a loss of its own.
struct SyncMoments: Sendable {
    /// The file of a sync.
    struct Label: Hashable, Sendable {
        /// See ``FollowedWrite/File``.
        let name: String
        /// Whether the load has made the file, and this is its first sync.
        var isNew = false
    }

    struct Moment: Hashable, Sendable {
        let previous: Label
        let next: Label
        /// Whether it is one sync later, when the answers that have waited for `next` are out.
        var isPast = false
    }

    private struct Member: Sendable {
        var syncs = 0
        var labels: [Label: Int] = [:]
        var moments: [Moment: Int] = [:]
        var latest: Label?
        var latestMoment: Moment?
        /// The syncs of its log that end its recovery. The moments of that don't come under the load.
        var recoverySyncs = 0
        /// The syncs of its latest recovery before which data was dropped.
        var drops = 0

        var log: Label? { labels.max { $0.value < $1.value }?.key }
    }

    private struct Aim: Sendable {
        /// Nil for a sync before which a recovery has dropped data.
        let moment: Moment?
        /// The syncs after which the power goes in any case.
        var syncs: Int
    }

    private static let mostMoments = 1_000

    private var members: [Int: Member] = [:]
    private var tested: Set<Moment> = []
    /// How often a moment must have come. It rises once a wait has been in vain, since some work is done only once.
    private var fewestSightings = 1
    /// The most drops of any recovery, and how many of them have had a loss.
    private var drops = (seen: 0, tested: 0)
    private var aim: Aim?

    var isAiming: Bool { aim != nil }

    /// Whether a recovery has dropped data, and no loss has come right then. Its replacement must be durable by then.
    var isRecoveryDue: Bool { drops.tested < drops.seen }

    /// The most frequent one that has had no loss.
    var due: Moment? {
        let counts = members.values.flatMap { member in
            let log = member.log
            return member.moments.filter { moment, count in
                count >= fewestSightings && !tested.contains(moment) && (moment.previous != log || moment.next != log)
                    && (!moment.isPast || moment.next == log)
            }
        }
        return counts.max { $0.value < $1.value }?.key
    }

    /// Waits for the due moment, up to three times its usual distance. Work that doesn't come by then has stopped.
    mutating func aimAtDueMoment() {
        guard let moment = due else { return }
        tested.insert(moment)
        let syncs = members.values.reduce(0) { $0 + $1.syncs }
        let count = members.values.map { $0.moments[moment, default: 0] }.max() ?? 1
        aim = Aim(moment: moment, syncs: 100 + 3 * syncs / count)
    }

    mutating func aimAtRecovery() {
        drops.tested += 1
        aim = Aim(moment: nil, syncs: 10)
    }

    mutating func giveUpAim() {
        if aim.take()?.moment != nil { fewestSightings = 2 }
    }

    mutating func noteDeath(of member: Int) {
        members[member]?.latest = nil
        members[member]?.latestMoment = nil
        members[member]?.recoverySyncs = 4
        members[member]?.drops = 0
    }

    func isRecovering(_ member: Int) -> Bool { members[member]?.recoverySyncs ?? 0 > 0 }

    /// Takes a sync of a recovery that has deleted or shortened a file, and returns whether the power should go before it.
    mutating func noteDrop(at member: Int) -> Bool {
        members[member]?.drops += 1
        let count = members[member]?.drops ?? 0
        drops.seen = max(drops.seen, count)
        guard let aim, aim.moment == nil, count == drops.tested else { return false }
        self.aim = nil
        return true
    }

    /// Takes a sync that is about to begin, and returns whether the power should go before it.
    mutating func note(_ label: Label, at number: Int) -> Bool {
        var member = members.removeValue(forKey: number) ?? Member()
        defer { members[number] = member }
        guard member.recoverySyncs == 0 else {
            if label == member.log { member.recoverySyncs -= 1 }
            return false
        }
        var past = member.latestMoment
        past?.isPast = true
        member.latestMoment = member.latest.map { Moment(previous: $0, next: label) }
        member.latest = label
        member.syncs += 1
        let moments = [past, member.latestMoment].compactMap(\.self)
        if member.moments.count < Self.mostMoments {
            member.labels[label, default: 0] += 1
            for moment in moments { member.moments[moment, default: 0] += 1 }
        }
        return meetsAim(at: moments)
    }

    private mutating func meetsAim(at moments: [Moment]) -> Bool {
        guard let current = aim else { return false }
        if let moment = current.moment, moments.contains(moment) {
            aim = nil
        } else if current.syncs == 0 {
            giveUpAim()
        } else {
            aim?.syncs -= 1
        }
        return aim == nil
    }
}
