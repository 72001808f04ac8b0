import UserText

/// The moments at which a member turns from one file to another, as in a checkpoint, or destroys data in a recovery.
///
/// The few writes before a loss of power seldom meet one, so each moment gets a loss of its own. Threads interleave by
/// chance, so a turn may never come again. But a pass needs a loss before and after each file that the load has synced.
///
/// It needs them only for the work of the trial's window. Each wait causes ever rarer work, which gets brief attempts.
struct SyncMoments: Sendable {
    typealias Label = SyncSeries.Label
    typealias Moment = SyncSeries.Moment

    private struct Aim: Sendable {
        enum Purpose: Equatable { case load, lag(member: Int), replay, recovery }

        let purpose: Purpose
        /// The moments that end it although they have had a loss. Any untested one does so too.
        var targets: Set<Moment> = []
        /// The syncs after which the power goes in any case.
        var syncs: Int
    }

    /// What has ended an aim. Replicas do the same work at much the same time, so the others may get there too.
    private struct Hit: Sendable {
        var turns: Set<Moment> = []
        var steps: Set<RecoveryWatch.Step> = []
        var slowMember: Int?
        var stopped: Set<Int> = []
    }

    /// Some work follows only every fourth restart, as a compaction of LevelDB does.
    private static let fewestRecoveries = 6
    private static let briefRecoveries = 3
    /// The losses before the sync of a file that is overwritten in place. A tear of one page seldom shows a bug.
    private static let tearsOfFile = 12

    /// How long the trial has run before its first further loss; nil until then.
    private(set) var windowNanoseconds: UInt64?
    /// Whether some member has lacked an answered write. Any other may then do so too.
    var hasLaggards = false
    /// The names of the files that `torn` has found overwritten in place.
    var overwrittenFiles: Set<String> = []
    /// By file, the losses before its sync; and the files for whose next tear a loss has waited in vain.
    private var lossesAtSync: [Label: Int] = [:]
    private var missedTears: Set<Label> = []
    private var members: [Int: SyncSeries] = [:]
    /// The files that the plain load has made a member sync or remove.
    private var filesOfLoad: Set<Label> = []
    /// Whatever the cause. What a start or a fault may have caused is the load's work once it comes again.
    private var seenInWindow: Set<Label> = []
    private var turnsOfWindow: Set<Moment> = []
    private var tested: Set<Moment> = []
    /// Those that a loss under the load has waited for in vain.
    private var missed: Set<Moment> = []
    /// The turns of each loss that has met an untested one.
    private var hits: [Set<Moment>] = []
    private var steps = RecoverySteps()
    private var laggedRemovals = LaggedRemovals()
    /// The latest recoveries that were aimed at and met nothing.
    private var vainRecoveries = 0
    private var aim: Aim? {
        didSet { if aim != nil { reached = nil } }
    }
    private var reached: Hit?

    var isAiming: Bool { aim != nil }
    var hasReachedAim: Bool { reached != nil }

    /// The member whose syncs should be slow during the present aim.
    var slowMember: Int? {
        if case .lag(let member) = aim?.purpose { member } else { nil }
    }

    private var filesOfWindow: Set<Label> { filesOfLoad.intersection(seenInWindow) }
    private var logs: [Label] { members.values.compactMap(\.log) }

    mutating func endWindow(after nanoseconds: UInt64) {
        guard windowNanoseconds == nil else { return }
        windowNanoseconds = nanoseconds
        turnsOfWindow = Set(members.values.flatMap(\.turns.keys))
    }

    /// Whether a loss under the load may meet an untested moment.
    var isDue: Bool { !dueTurns.isEmpty || !momentsToTear.isEmpty || laggedRemovals.due(among: removalsToLag) != nil }

    /// Whether a loss may meet something untested in a recovery, or in the work that follows one.
    var isRecoveryDue: Bool {
        if !neededFiles.isEmpty || !neededSteps.isEmpty {
            return vainRecoveries < max(Self.fewestRecoveries, 2 + hits.count)
        }
        return !steps.open.isEmpty && vainRecoveries < Self.briefRecoveries
    }

    /// What a pass needs, and no loss has met so far.
    var gap: String? {
        if let file = neededFiles.union(missedTears.intersection(filesOfWindow)).min(by: { $0.name < $1.name }) {
            let name = file.name.isEmpty ? "$DATA" : Printable.line(file.name)
            return "no loss of power met the rare \(file.state == .removed ? "removal" : "sync") of \(name); "
                + "let the nodes do that work more often"
        }
        guard let name = neededSteps.map(\.name).min() else { return laggedRemovals.gap(among: removalsToLag) }
        return "no loss of power met the rare step in which a recovery changes \(Printable.line(name)); another run may"
    }

    private var neededSteps: [RecoveryWatch.Step] {
        steps.needed(logs: Set(logs.map(\.name)), loaded: Set(filesOfLoad.map(\.name)))
    }

    /// By member, the removals of the window that the others make. They have had a plain loss.
    private var removalsToLag: [Int: Set<Moment>] {
        let files = filesOfWindow.filter { $0.state == .removed }
        var removals: [Int: Set<Moment>] = [:]
        for laggard in members.keys where hasLaggards {
            let turns = members.filter { $0.key != laggard }.values.flatMap(\.turns.keys)
            removals[laggard] = tested.intersection(turns).filter { files.contains($0.next) }
        }
        return removals
    }

    /// The files of the load that lack a loss before their sync, or one after it.
    private var untestedFiles: Set<Label> {
        let exact = tested.filter { !$0.isPast }
        let met = Set(exact.map(\.next)).intersection(exact.map(\.previous))
        return filesOfLoad.subtracting(met).subtracting(logs)
    }

    var neededFiles: Set<Label> { untestedFiles.intersection(filesOfWindow) }

    /// The longest wait for the present aim.
    var longestWaitNanoseconds: UInt64 {
        guard let aim else { return 0 }
        let isNeeded = !neededFiles.isEmpty || !filesOfWindow.isDisjoint(with: aim.targets.map(\.next))
        guard !isNeeded, aim.purpose != .recovery else { return .seconds(60) }
        // Work of the window that doesn't come again in as much time was chance, or a fault's.
        guard missed.isEmpty, !turnsOfWindow.isDisjoint(with: dueTurns.map(\.moment)) else { return .seconds(5) }
        return min(.seconds(60), .seconds(5) + (windowNanoseconds ?? 0))
    }

    /// With how often each has come. Once a wait has been in vain, a single sighting may well be chance.
    private var dueTurns: [(moment: Moment, count: Int)] {
        let files = untestedFiles
        let open = members.values.flatMap(\.turns).filter { !tested.contains($0.key) && !missed.contains($0.key) }
        return open.map { (moment: $0.key, count: $0.value) }.filter { moment, count in
            count > 1 || missed.isEmpty || files.contains(moment.previous) || files.contains(moment.next)
        }
    }

    private var momentsToTear: Set<Moment> {
        let files = filesOfLoad.subtracting(missedTears).subtracting(logs).filter {
            $0.state == .old && overwrittenFiles.contains($0.name) && lossesAtSync[$0, default: 0] < Self.tearsOfFile
        }
        return Set(members.values.flatMap(\.turns.keys).filter { !$0.isPast && files.contains($0.next) })
    }

    /// Waits for any untested moment, up to three times the usual distance of the rarest.
    mutating func aimUnderLoad() {
        let targets = momentsToTear
        if let rarest = (dueTurns.map(\.count) + (targets.isEmpty ? [] : [count(of: targets)])).min() {
            aim = Aim(purpose: .load, targets: targets, syncs: patience(forCount: rarest))
        } else if let (member, removals) = laggedRemovals.due(among: removalsToLag) {
            aim = Aim(purpose: .lag(member: member), targets: removals, syncs: patience(forCount: count(of: removals)))
        }
    }

    /// Waits for the moment of an earlier loss, since a recovery may take a step only for what that has left behind.
    mutating func aimAtCauseOfStep() {
        guard let earlierHits = steps.open.values.min(), !hits.isEmpty else { return }
        let place = vainRecoveries < 2 ? max(0, earlierHits - 1) : (vainRecoveries - 2) % hits.count
        aim = Aim(purpose: .replay, targets: hits[place], syncs: patience(forCount: count(of: hits[place])))
    }

    mutating func aimAtRecovery() { aim = Aim(purpose: .recovery, syncs: neededFiles.isEmpty ? 10 : 300) }

    private func count(of moments: Set<Moment>) -> Int {
        members.values.flatMap(\.turns).filter { moments.contains($0.key) }.map(\.value).max() ?? 1
    }

    private func patience(forCount count: Int) -> Int { 100 + 3 * members.values.reduce(0) { $0 + $1.count } / count }

    mutating func giveUpAim() {
        reached = nil
        guard let vain = aim.take() else { return }
        switch vain.purpose {
        case .load:
            missed.formUnion(members.values.flatMap(\.turns.keys))
            missedTears.formUnion(vain.targets.map(\.next))
        case .lag(let member): laggedRemovals.note([], behind: member)
        case .replay: break
        case .recovery: vainRecoveries += 1
        }
    }

    mutating func noteDeath(of member: Int) { members[member]?.noteDeath() }

    func isRecovering(_ member: Int) -> Bool { members[member]?.isRecovering == true }

    func isLog(_ label: Label, at member: Int) -> Bool { members[member]?.log == label }

    /// Takes the steps that a recovery has made before a sync, and returns whether its member should stop there.
    mutating func note(_ made: Set<RecoveryWatch.Step>) -> Bool {
        if reached?.steps.isDisjoint(with: made) == false { return true }
        let untested = steps.untested(among: made)
        guard aim?.purpose == .recovery, !untested.isEmpty else {
            steps.noteOpen(untested, afterLosses: hits.count, isInWindow: windowNanoseconds == nil)
            return false
        }
        steps.noteTested(untested)
        vainRecoveries = 0
        aim = nil
        reached = Hit(steps: untested)
        return true
    }

    /// Takes a sync that is about to begin, and returns whether its member should stop before it.
    ///
    /// - Parameter isOfPlainLoad: false if a fault or chosen writes may have caused it.
    mutating func note(
        _ label: Label, at member: Int, afterRemoving names: Set<String> = [], isOfPlainLoad: Bool = true
    )
        -> Bool
    {
        let isRecovering = isRecovering(member)
        let removed = names.map { Label(name: $0, state: .removed) }
        let turns = members[member, default: SyncSeries()].note(label, after: removed)
        guard !isRecovering else { return false }
        if windowNanoseconds == nil { seenInWindow.formUnion(removed + [label]) }
        guard reached == nil else { return stops(member, at: turns) }
        if isOfPlainLoad, members[member]?.hasStarted == true { filesOfLoad.formUnion(removed + [label]) }
        guard let current = aim else { return false }
        let met = meet(turns, of: member, during: current)
        guard !met.isEmpty || current.syncs == 0 else {
            aim?.syncs -= 1
            return false
        }
        lossesAtSync[label, default: 0] += 1
        guard !met.isEmpty else {
            giveUpAim()
            return true
        }
        reached = Hit(turns: met, slowMember: slowMember)
        aim = nil
        return stops(member, at: turns)
    }

    private mutating func stops(_ member: Int, at turns: [Moment]) -> Bool {
        guard var hit = reached, !hit.turns.isDisjoint(with: turns) else { return false }
        hit.stopped.insert(member)
        reached = hit
        if let slow = hit.slowMember, members.keys.allSatisfy({ $0 == slow || hit.stopped.contains($0) }) {
            laggedRemovals.noteAllStopped(at: hit.turns, behind: slow)
        }
        return true
    }

    /// Returns those of the turns that end an aim, and counts them as tested.
    private mutating func meet(_ turns: [Moment], of member: Int, during current: Aim) -> Set<Moment> {
        let targets = current.targets.intersection(turns)
        if case .lag(let slow) = current.purpose {
            // The lag causes work of its own.
            guard member != slow, !targets.isEmpty else { return [] }
            laggedRemovals.note(turns, behind: slow)
            return targets
        }
        let untested = Set(turns).subtracting(tested)
        guard !untested.isEmpty else { return targets }
        tested.formUnion(turns)
        hits.append(Set(turns))
        vainRecoveries = 0
        return untested.union(targets)
    }
}
