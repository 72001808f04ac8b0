import Records

/// The kinds of gap between two steps of a thread, and the crashes that each has had.
struct StepGaps: Sendable {
    enum Step: Equatable {
        case file(String)
        /// A file is renamed, linked or removed.
        case name(String)
        case truncation(String)
        /// A send to anything but a client, with the name of its socket.
        case message(String)
        case answer

        /// Whether it claims the node's folder. A server may take an empty claim for another's, and refuse to start.
        var isClaim: Bool {
            if case .file(let path) = self { path.hasSuffix(".pid") || path.hasSuffix(".lock") } else { false }
        }
    }

    fileprivate struct Gap: Hashable {
        var member: Int?
        var after: Label
        var before: Label
        /// How many steps in a row have had the same target. A long run keeps only whether that is odd.
        var repeats: Int

        var mayLoseData: Bool { before.isOnDisk || [.truncation(nil), .name(nil)].contains(after.withoutName) }
        var isWithinRequest: Bool { after != .answer && before != .answer }
        var hasName: Bool { after != after.withoutName || before != before.withoutName }
    }

    /// A gap at one of its occurrences.
    struct Sighting {
        fileprivate let gap: Gap
        /// The same with its files' names, which a first sighting lacks.
        fileprivate let named: Gap
        fileprivate let isRare: Bool
        fileprivate let isFirst: Bool
        /// Whether the member has answered no client since its start.
        fileprivate let isStarting: Bool
        /// The changes of requests' files since the latest start; nil unless the next step is one too.
        fileprivate let earlierChanges: Int?

        /// Whether it begins rare work that a crash must let finish. A first checkpoint has no earlier one to destroy.
        var isSpared: Bool { isRare && isFirst && gap.before.isOnDisk }
    }

    /// What a gap must be to get the next crash.
    enum Demand {
        /// Untested, and between two files. Such a gap is the likeliest to break atomicity.
        case betweenFiles
        case untested
        /// A second crash makes up for one that a later write has hidden.
        case testedOnce
        /// With at most so many crashes, of which one has left work for a recovery. Not every request leaves the same.
        /// A gap within a request gets three without that.
        case leavingWork(crashes: Int)
        /// Untested, before a change on the disk, and a small share of all gaps.
        case rare
        /// Untested in a recovery, beside a change on the disk, and no part of a usual request.
        case ofRecovery
        /// The same in a takeover.
        case ofTakeover
        /// Before a change of a file that requests change, when all members have made so many since the latest start.
        case afterChanges(Int)
    }

    fileprivate enum Label: Hashable {
        /// Nil stands for any file.
        case file(String?)
        case name(String?)
        case truncation(String?)
        case message, answer

        var isOnDisk: Bool { self != .message && self != .answer }

        var withoutName: Label {
            switch self {
            case .file: .file(nil)
            case .name: .name(nil)
            case .truncation: .truncation(nil)
            case .message, .answer: self
            }
        }

        init(_ step: Step) {
            switch step {
            case .file(let path): self = .file(FollowedWrite.File(path, of: 0).name)
            case .name(let path): self = .name(FollowedWrite.File(path, of: 0).name)
            case .truncation(let path): self = .truncation(FollowedWrite.File(path, of: 0).name)
            case .message: self = .message
            case .answer: self = .answer
            }
        }
    }

    private static let mostEntries = 4_096
    private static let longestRun = 4
    private static let stepsPerRareGap = 100
    /// Further ones that differ only in their files' names count as known.
    private static let newGapsOfOneShape = 6
    /// A thread whose first step was a change has ended if all others take so many before its second.
    private static let stepsForEndOfThread = 200

    private let tellsMembersApart: Bool
    private var latest: [UInt32: (step: Step, repeats: Int)] = [:]
    /// A thread whose only step so far was a change in service, with the number of that step.
    private var newThread: (thread: UInt32, step: Int)?
    /// Whether such a thread has ended. Requests then start threads for their further steps.
    private var hasPassingThreads = false
    private var sightings: [Gap: Int] = [:]
    private var steps = 0
    /// The members that have answered a client since their start, and the gaps that they have had since.
    private var serving: Set<Int> = []
    private var ofService: Set<Gap> = []
    /// The changes on the disk that serving members make, and how many of that kind have come since the latest start.
    private var changesOfService: Set<Label> = []
    private(set) var changes = 0
    private var crashes: [Gap: Int] = [:]
    /// The gap of the latest crash in service, and those after whose crashes a restart has made such a change.
    private var latestCrash: Gap?
    private var leavingWork: Set<Gap> = []
    /// A recovery may use the steps of a checkpoint, with other data at stake.
    private var crashedInRecovery: Set<Gap> = []
    private var crashedInTakeover: Set<Gap> = []
    /// The members that are down, and all that have been since none was.
    private var down: Set<Int> = []
    private var struck: Set<Int> = []
    /// The gaps before changes on the disk that other members have had meanwhile, and those of service with none down.
    private var ofSurvivors: Set<Gap> = []
    private var ofWholeCluster: Set<Gap> = []
    /// Those of them from before the first kill; nil until then. A takeover may go on after the restart.
    private var usual: Set<Gap>?

    init(tellsMembersApart: Bool) { self.tellsMembersApart = tellsMembersApart }

    /// Whether members do something only while another is down. A crash there would be a second fault at once.
    var hasUntestedTakeover: Bool { ofSurvivors.subtracting(ofWholeCluster).contains { crashes[$0] == nil } }

    /// Whether a member that serves has changed a file after another step of the same work, however rarely.
    var hasRequestsInParts: Bool {
        hasPassingThreads || ofService.contains { $0.isWithinRequest && $0.before.isOnDisk }
    }

    var areAllUp: Bool { down.isEmpty }

    mutating func noteKill(of member: Int) {
        usual = usual ?? ofWholeCluster
        newThread = nil
        down.insert(member)
        struck.insert(member)
    }

    mutating func noteStart(of member: Int) {
        serving.remove(member)
        changes = 0
        down.remove(member)
        if down.isEmpty { struck = [] }
    }

    /// Takes a thread's next step. Returns nil where no data can be half written, as between two answers.
    mutating func gap(before step: Step, of thread: UInt32, in member: Int) -> Sighting? {
        guard serving.contains(member) || !step.isClaim else { return nil }
        if serving.contains(member) { followNewThreads(step, of: thread) }
        // The start of such a thread is a message from the request's own.
        let earlier = latest[thread] ?? (hasPassingThreads && serving.contains(member) ? .message("") : .answer, 0)
        var repeats = step == earlier.step ? earlier.repeats + 1 : 0
        if repeats == Self.longestRun { repeats -= 2 }
        if latest.count == Self.mostEntries { latest = [:] }
        latest[thread] = (step, repeats)
        steps += 1
        if step == .answer { serving.insert(member) }
        guard step != .answer || earlier.step != .answer else { return nil }
        var gap = Gap(
            member: tellsMembersApart ? member : nil, after: Label(earlier.step), before: Label(step), repeats: repeats)
        let named = gap
        if sightings.count < Self.mostEntries { note(named, in: member) }
        let isNew = sightings[gap] == nil
        if isNew, gap.hasName {
            if sightings.count < Self.mostEntries { sightings[gap] = 1 }
            // Temporary files with random names would each seem to need a crash.
            gap.after = gap.after.withoutName
            gap.before = gap.before.withoutName
        }
        let count = sightings[gap, default: 0] + 1
        sightings[gap] = count
        if serving.contains(member) {
            ofService.insert(gap)
            if gap.before.isOnDisk { changesOfService.insert(gap.before) }
        }
        let earlierChanges = changesOfService.contains(named.before) ? changes : nil
        if earlierChanges != nil { changes += 1 }
        return Sighting(
            gap: gap, named: named, isRare: isRare(count: count),
            isFirst: isNew && count <= Self.newGapsOfOneShape, isStarting: !serving.contains(member),
            earlierChanges: earlierChanges)
    }

    private mutating func followNewThreads(_ step: Step, of thread: UInt32) {
        if let new = newThread {
            if new.thread == thread { newThread = nil }
            if new.thread != thread, steps - new.step >= Self.stepsForEndOfThread { hasPassingThreads = true }
        } else if latest[thread] == nil, Label(step).isOnDisk {
            newThread = (thread, steps)
        }
    }

    private func isRare(count: Int) -> Bool { count * Self.stepsPerRareGap < steps }

    /// Is called when a recovery has had its time, before any user goes on.
    mutating func noteEndOfIdleRecovery() {
        if changes > 0, let latestCrash { leavingWork.insert(latestCrash) }
    }

    /// Only a crash within a request counts, since the work may be that of a usual write.
    mutating func noteLazyWork() {
        if let latestCrash, latestCrash.isWithinRequest { leavingWork.insert(latestCrash) }
    }

    private mutating func note(_ gap: Gap, in member: Int) {
        guard gap.before.isOnDisk, !struck.contains(member) else { return }
        if !down.isEmpty {
            ofSurvivors.insert(gap)
        } else if serving.contains(member) {
            ofWholeCluster.insert(gap)
        }
    }

    /// Counts a crash in a gap. Returns nil, and counts none, unless the gap meets the demand.
    mutating func takeCrash(in sighting: Sighting, _ demand: Demand) -> CrashTarget? {
        let gap = sighting.gap
        let earlier = crashes[gap, default: 0]
        let isWanted: Bool
        switch demand {
        case .betweenFiles: isWanted = earlier == 0 && gap.after.isOnDisk && gap.before.isOnDisk && gap.repeats == 0
        case .untested: isWanted = earlier == 0
        case .testedOnce: isWanted = earlier <= 1
        case .leavingWork(let most):
            isWanted = earlier <= (leavingWork.contains(gap) ? most : gap.isWithinRequest ? min(2, most) : 0)
        case .rare: isWanted = earlier == 0 && gap.before.isOnDisk && sighting.isRare
        case .ofRecovery: return takeCrashInRecovery(sighting)
        case .ofTakeover: return takeCrashInTakeover(sighting)
        case .afterChanges(let least): return sighting.earlierChanges ?? 0 >= least ? .newStep : nil
        }
        guard isWanted, !sighting.isSpared else { return nil }
        crashes[gap] = earlier + 1
        latestCrash = gap
        // What a recovery loses with a file depends on where the last crash has left the work.
        if earlier == 0 { crashedInRecovery = crashedInRecovery.filter { $0.after.withoutName != .name(nil) } }
        return earlier == 0 ? .newStep : .testedStep
    }

    private mutating func takeCrashInTakeover(_ sighting: Sighting) -> CrashTarget? {
        let gap = sighting.isFirst ? sighting.named : sighting.gap
        guard gap.mayLoseData, usual?.contains(sighting.named) == false else { return nil }
        return crashedInTakeover.insert(gap).inserted ? .newStep : nil
    }

    private mutating func takeCrashInRecovery(_ sighting: Sighting) -> CrashTarget? {
        // A recovery may have a step only after some crashes, so its first sighting must count.
        let gap = sighting.isFirst ? sighting.named : sighting.gap
        let isOfRequest = ofService.contains(gap) && !(sighting.isStarting && sighting.isRare)
        guard gap.mayLoseData, !isOfRequest else { return nil }
        return crashedInRecovery.insert(gap).inserted ? .newStep : nil
    }
}
