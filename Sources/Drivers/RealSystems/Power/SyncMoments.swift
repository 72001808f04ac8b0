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
        enum Purpose { case load, replay, recovery }

        let purpose: Purpose
        /// The moments that end it although they have had a loss. Any untested one does so too.
        var targets: Set<Moment> = []
        /// The syncs after which the power goes in any case.
        var syncs: Int
    }

    /// Some work follows only every fourth restart, as a compaction of LevelDB does.
    private static let fewestRecoveries = 6
    private static let briefRecoveries = 3
    /// The losses before the sync of a file that is overwritten in place. A tear of one page seldom shows a bug.
    private static let tearsOfFile = 12

    /// False once the further losses have begun.
    var isInWindow = true
    /// The names of the files that `torn` has found overwritten in place.
    var overwrittenFiles: Set<String> = []
    /// By file, the losses before its sync; and the files for whose next tear a loss has waited in vain.
    private var lossesAtSync: [Label: Int] = [:]
    private var missedTears: Set<Label> = []
    private var members: [Int: SyncSeries] = [:]
    /// The files that the plain load has made a member sync or remove.
    private var filesOfLoad: Set<Label> = []
    private var filesOfWindow: Set<Label> = []
    private var stepsOfWindow: Set<RecoveryWatch.Step> = []
    private var tested: Set<Moment> = []
    /// Those that a loss under the load has waited for in vain.
    private var missed: Set<Moment> = []
    /// The turns of each loss that has met an untested one.
    private var hits: [Set<Moment>] = []
    /// The untested steps, each with the number of hits before it was first seen.
    private var openSteps: [RecoveryWatch.Step: Int] = [:]
    private var testedSteps: Set<RecoveryWatch.Step> = []
    /// The latest recoveries that were aimed at and met nothing.
    private var vainRecoveries = 0
    private var aim: Aim?

    var isAiming: Bool { aim != nil }

    /// Whether a loss under the load may meet an untested moment.
    var isDue: Bool { !dueCounts.isEmpty || !momentsToTear.isEmpty }

    /// Whether a loss may meet something untested in a recovery, or in the work that follows one.
    var isRecoveryDue: Bool {
        if !neededFiles.isEmpty || openSteps.keys.contains(where: isNeeded) {
            return vainRecoveries < max(Self.fewestRecoveries, 2 + hits.count)
        }
        return !openSteps.isEmpty && vainRecoveries < Self.briefRecoveries
    }

    /// What a pass needs, and no loss has met so far.
    var gap: String? {
        if let file = neededFiles.union(missedTears.intersection(filesOfWindow)).min(by: { $0.name < $1.name }) {
            let name = file.name.isEmpty ? "$DATA" : Printable.line(file.name)
            return "no loss of power met the rare \(file.state == .removed ? "removal" : "sync") of \(name); "
                + "let the nodes do that work more often"
        }
        return openSteps.keys.filter(isNeeded).map(\.name).min().map {
            "no loss of power met the rare step in which a recovery changes \(Printable.line($0)); another run may"
        }
    }

    private func isNeeded(_ step: RecoveryWatch.Step) -> Bool {
        guard stepsOfWindow.contains(step) else { return false }
        return switch step.kind {
        case .drop: true
        // A log loses its end only by chance, after a torn write or beside a leader that lacks it.
        case .trim: !members.values.contains { $0.log?.name == step.name }
        // The load's own work may have met the end of a recovery.
        case .rewrite: !filesOfLoad.contains { $0.name == step.name }
        }
    }

    /// The files of the load that lack a loss before their sync, or one after it.
    private var untestedFiles: Set<Label> {
        let exact = tested.filter { !$0.isPast }
        let met = Set(exact.map(\.next)).intersection(exact.map(\.previous))
        return filesOfLoad.subtracting(met).subtracting(members.values.compactMap(\.log))
    }

    var neededFiles: Set<Label> { untestedFiles.intersection(filesOfWindow) }

    /// The longest wait for the present aim.
    var longestWaitNanoseconds: UInt64 {
        guard let aim else { return 0 }
        let isNeeded = !neededFiles.isEmpty || aim.targets.contains { filesOfWindow.contains($0.next) }
        return .seconds(isNeeded || aim.purpose == .recovery ? 60 : 5)
    }

    /// How often each due moment has come. Once a wait has been in vain, a single sighting may well be chance.
    private var dueCounts: [Int] {
        let files = untestedFiles
        let open = members.values.flatMap(\.turns).filter { !tested.contains($0.key) && !missed.contains($0.key) }
        return open.filter { moment, count in
            count > 1 || missed.isEmpty || files.contains(moment.previous) || files.contains(moment.next)
        }.map(\.value)
    }

    private var momentsToTear: Set<Moment> {
        let files = filesOfLoad.subtracting(missedTears).subtracting(members.values.compactMap(\.log)).filter {
            $0.state == .old && overwrittenFiles.contains($0.name) && lossesAtSync[$0, default: 0] < Self.tearsOfFile
        }
        return Set(members.values.flatMap(\.turns.keys).filter { !$0.isPast && files.contains($0.next) })
    }

    /// Waits for any untested moment, up to three times the usual distance of the rarest.
    mutating func aimUnderLoad() {
        let targets = momentsToTear
        guard let rarest = (dueCounts + (targets.isEmpty ? [] : [count(of: targets)])).min() else { return }
        aim = Aim(purpose: .load, targets: targets, syncs: patience(forCount: rarest))
    }

    /// Waits for the moment of an earlier loss, since a recovery may take a step only for what that has left behind.
    mutating func aimAtCauseOfStep() {
        guard let earlierHits = openSteps.values.min(), !hits.isEmpty else { return }
        let place = vainRecoveries < 2 ? max(0, earlierHits - 1) : (vainRecoveries - 2) % hits.count
        aim = Aim(purpose: .replay, targets: hits[place], syncs: patience(forCount: count(of: hits[place])))
    }

    mutating func aimAtRecovery() { aim = Aim(purpose: .recovery, syncs: neededFiles.isEmpty ? 10 : 300) }

    private func count(of moments: Set<Moment>) -> Int {
        members.values.flatMap(\.turns).filter { moments.contains($0.key) }.map(\.value).max() ?? 1
    }

    private func patience(forCount count: Int) -> Int { 100 + 3 * members.values.reduce(0) { $0 + $1.count } / count }

    mutating func giveUpAim() {
        guard let vain = aim.take() else { return }
        switch vain.purpose {
        case .load:
            missed.formUnion(members.values.flatMap(\.turns.keys))
            missedTears.formUnion(vain.targets.map(\.next))
        case .replay: break
        case .recovery: vainRecoveries += 1
        }
    }

    mutating func noteDeath(of member: Int) { members[member]?.noteDeath() }

    func isRecovering(_ member: Int) -> Bool { members[member]?.isRecovering == true }

    func isLog(_ label: Label, at member: Int) -> Bool { members[member]?.log == label }

    /// Takes the steps that a recovery has made before a sync, and returns whether the power should go now.
    mutating func note(_ made: Set<RecoveryWatch.Step>) -> Bool {
        let untested = made.subtracting(testedSteps)
        guard aim?.purpose == .recovery, !untested.isEmpty else {
            for step in untested { openSteps[step] = openSteps[step] ?? hits.count }
            if isInWindow { stepsOfWindow.formUnion(untested) }
            return false
        }
        for step in untested { openSteps[step] = nil }
        testedSteps.formUnion(untested)
        vainRecoveries = 0
        aim = nil
        return true
    }

    /// Takes a sync that is about to begin, and returns whether the power should go before it.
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
        if isOfPlainLoad, members[member]?.hasStarted == true {
            filesOfLoad.formUnion(removed + [label])
            if isInWindow { filesOfWindow = filesOfLoad }
        }
        guard let current = aim else { return false }
        if !tested.isSuperset(of: turns) {
            tested.formUnion(turns)
            hits.append(Set(turns))
            vainRecoveries = 0
            aim = nil
        } else if !current.targets.isDisjoint(with: turns) {
            aim = nil
        } else if current.syncs == 0 {
            giveUpAim()
        } else {
            aim?.syncs -= 1
        }
        if aim == nil { lossesAtSync[label, default: 0] += 1 }
        return aim == nil
    }
}
