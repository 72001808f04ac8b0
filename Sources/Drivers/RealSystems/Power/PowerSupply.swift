import Workload
import CSeccomp
import Deployments
import Glibc
import Measurement
import ProtocolKit
import Records
import UserText

/// Holds the syncs of members that are about to lose power. A sync returns only once the image of the member's folder has
/// its data, so that image is always a state that a loss of power may leave.
final class PowerSupply: CallWatcher {
    struct State: Sendable {
        var withholdings: [Int: Withholding] = [:]
        /// How often a member is still to lose power.
        var comingLosses = 0
        var loadStart: UInt64 = 0
        /// Says which earlier changes a loss of power couldn't take.
        var sparedChanges: String?
        /// How many of the users' writes were answered without a sync, before a loss of all members.
        var unsyncedWrites = 0
        /// Whether a file with `O_DSYNC` may have made those durable.
        var hasSynchronousFiles = false
        /// The members that have synced by `io_submit`, and those that have run a program for another architecture.
        var submitters: Set<Int> = []
        var foreigners: Set<Int> = []
        var hasDeniedRing = false
        /// The longest time from the first image to the members' death, within the window.
        var longestNanoseconds: UInt64?
        var evidence = SyncEvidence()
        /// Whether a call that can't pass has blocked the writes that went out one at a time.
        var hasBlockedWrite = false
        /// Whether any member has written to its folder in such a time.
        var hasMetWrites = false
        /// A file whose unsynced writes couldn't be told from its durable ones.
        var mixedFile: String?
        /// A file with `O_DSYNC`, if most writes before a loss of all members have changed one.
        var unheldLog: String?
        /// See ``Renames``.
        var doubtOfRename: String?
        /// Whether other trials make up for the moments that this one leaves out.
        var isSampled = false
        var plainLosses = 0
        var hasStalledLoss = false
        /// Whether the latest loss was the first of two in a row.
        var awaitsSecondLoss = false
        var laggards = Laggards()
        var tears = Tears()
        var random: SeededGenerator
    }

    static let ringNote = "power-off can't follow io_uring, so the nodes were told that the kernel has none"

    let state: Guarded<State>
    let gate = Guarded(SyncGate())
    let seed: UInt64
    /// The time between two requests that are staked while syncs are withheld.
    let stepNanoseconds: UInt64
    /// The time after which the load gives a write up.
    let timeoutNanoseconds: UInt64
    /// By member. Each has a lock of its own, since it may be copying a file.
    let ledgers: [Guarded<SyncLedger?>]
    private let syncTimes = Guarded(SyncTimes())
    private let plannedLosses: Int
    /// A user's command may write to a member's folder, and no filter sees its syncs.
    private let followsCommand: Bool

    init(_ plan: PlannedTrial) throws {
        if let reason = CallFilter.obstacle { throw DeploymentError("power-off can't hold syncs back here: \(reason)") }
        state = Guarded(State(random: SeededGenerator(seed: plan.seed)))
        seed = plan.seed
        stepNanoseconds = .milliseconds(110) + 2 * plan.paceOfSurroundings.nanoseconds
        timeoutNanoseconds = plan.timeoutNanoseconds
        ledgers = (0..<plan.nodes).map { _ in Guarded(nil) }
        let losses = plan.faults.indices.filter { plan.faults[$0].form?.powerLoss != nil }
        plannedLosses = losses.count
        followsCommand = plan.faults.prefix(losses.last ?? 0).contains { $0.command != nil }
        let seconds = (plan.faults.last?.afterNanoseconds ?? 0) / .seconds(10) * 10 + 30
        state.update { $0.evidence.nextTime = plan.followsEvents ? "served+1s" : "\(seconds)s" }
    }

    func expectLosses() {
        state.update {
            $0.comingLosses = plannedLosses
            $0.loadStart = MonotonicClock.now()
        }
    }

    /// Takes a fault that is about to be applied.
    func note(_ fault: Fault) {
        switch fault {
        case .restart, .resume, .heal, .client: break
        default: if fault.powerLoss == nil { gate.update { $0.isDisturbed = true } }
        }
    }

    /// Why a member's ledger will miss syncs; nil if it won't.
    func blindness(at member: Int) -> String? {
        if followsCommand { return "a 'run:' command may have synced them" }
        return state.value.submitters.contains(member) ? SyncLedger.submitNote : nil
    }

    /// Call it when the member gets another folder.
    func endLedger(of member: Int) {
        noteSynchronousFiles(of: member)
        if let doubt = ledgers[member].value?.doubtOfRename(at: member) { state.update { $0.doubtOfRename = doubt } }
        ledgers[member].update {
            $0?.discardCopies()
            $0 = nil
        }
    }

    private func noteSynchronousFiles(of member: Int) {
        guard let ledger = ledgers[member].value, ledger.synchronous.count > 0 else { return }
        state.update { $0.hasSynchronousFiles = true }
    }

    /// The members that wait for a sync.
    func waitingMembers(among members: [Int]) -> [Int] {
        let held = state.value.withholdings
        return members.filter { held[$0]?.syncs.isEmpty == false }
    }

    /// The same, each with the names of its files.
    func waitingFiles(among members: [Int]) -> [Int: Set<String>] {
        let held = state.value.withholdings.filter { members.contains($0.key) && !$0.value.syncs.isEmpty }
        return held.mapValues(\.waitingFiles)
    }

    func takeImagedSyncs(of member: Int) -> [HeldCall] {
        var calls: [HeldCall] = []
        state.update {
            calls = $0.withholdings[member]?.imaged ?? []
            $0.withholdings[member]?.imaged = []
        }
        return calls
    }

    func image(of member: Int) -> FolderImage? { state.value.withholdings[member]?.image }

    /// Whether a member waits in a call that can't pass.
    func blocksWrite(among members: [Int]) -> Bool {
        let held = state.value.withholdings
        return members.contains { held[$0]?.writes.isEmpty == false }
    }

    func note(_ trail: WriteTrail, at members: [Int]) {
        let isBlocked = blocksWrite(among: members)
        countUnsynced(trail.writes.earlier)
        state.update { state in
            state.evidence.add(trail)
            if isBlocked { state.hasBlockedWrite = true }
        }
    }

    /// - Parameter writes: when each was sent and answered.
    func countUnsynced(_ writes: [Range<UInt64>]) {
        let unsynced = syncTimes.value.countUnsynced(writes)
        ledgers.indices.forEach(noteSynchronousFiles)
        state.update { $0.unsyncedWrites = max($0.unsyncedWrites, unsynced) }
    }

    var watchedCalls: UInt32 { CSECCOMP_SYNCS | CSECCOMP_DURABILITY }

    var hasDeniedRing: Bool { state.value.hasDeniedRing }

    var notes: [String] {
        guard let time = state.value.longestNanoseconds.map(Quantity.describe(nanoseconds:)) else { return [] }
        let held = "in the last \(time) before the nodes died, power-off slowed or held their syncs"
        let writes = state.value.evidence.writes
        let followed = writes < 2 ? "" : "; it checked the syncs of \(writes) writes"
        return [held + followed] + (hasDeniedRing ? [Self.ringNote] : [])
    }

    /// Why the losses of power so far were no more than kills; nil if they were more.
    var blindSpot: String? {
        if let obstacle { return obstacle }
        let state = state.value
        guard state.longestNanoseconds != nil, !state.hasMetWrites else {
            return state.evidence.gap ?? state.sparedChanges ?? state.doubtOfRename ?? lackOfLosses
        }
        return "no node wrote to its folder just before it lost power, so its syncs weren't tested"
    }

    /// The role of a loss of all members that could bring a verdict nearer; nil if none can.
    var nextLoss: LossRole? {
        let state = state.value
        // No pass is possible then. But if the chosen writes all had syncs, other losses may show a lost one.
        let mayProve = state.unsyncedWrites > 0 && state.evidence.unsyncedKind == nil && !state.hasSynchronousFiles
        if mayProve, state.plainLosses == 0 { return .plain }
        if mayProve, state.evidence.needsLoss { return .further }
        guard obstacle == nil else { return nil }
        if state.evidence.needsLoss { return .further }
        return state.evidence.gap == nil ? closingLoss : nil
    }

    /// The same, once a recovery has been tested. After the last one, no further moment is noted, since no loss would follow.
    func decideNextLoss() -> LossRole? {
        gate.update { $0.isWatching = false }
        let role = nextLoss
        if role != nil || !state.value.evidence.isRepeated { gate.update { $0.isWatching = true } }
        return role
    }

    /// The next of the losses that follow when the chosen writes have been tested.
    private var closingLoss: LossRole? {
        let state = state.value
        guard state.evidence.losses > 0 else { return nil }
        if dueLaggard != nil { return .further }
        let moments = gate.value.moments
        if moments.isDue { return .aimed }
        if moments.isRecoveryDue { return .double }
        if state.tears.isDue { return .aimed }
        if !state.hasStalledLoss { return .stalled }
        return state.plainLosses == 0 ? .plain : nil
    }

    /// The member that should lack an answered write in the next loss.
    var dueLaggard: Int? {
        let state = state.value
        guard state.evidence.losses > 0, state.evidence.gap == nil else { return nil }
        return state.laggards.due
    }

    private var lackOfLosses: String? {
        let state = state.value
        guard !state.isSampled else { return nil }
        guard closingLoss != nil else { return state.laggards.gap ?? gapOfMoments }
        guard !state.evidence.isRepeated else {
            return "the further losses of power ended before all moments were tested; "
                + "more fit into their time on an idle machine, or with a faster restart"
        }
        return "a pass needs further losses of power after the window, which take a steady load, all nodes up, "
            + "and neither --requests nor 'run:'"
    }

    /// Only a loss of all members is followed by others that aim at moments.
    private var gapOfMoments: String? { state.value.evidence.losses > 0 ? gate.value.moments.gap : nil }

    /// A blind spot that no further loss can remove.
    private var obstacle: String? {
        let state = state.value
        if let file = state.mixedFile {
            return "power-off took nothing from \(file), which is open both with O_DSYNC and without"
        }
        if let path = state.unheldLog {
            return "power-off can't hold back the writes with O_DSYNC to $DATA\(Printable.line(path)), "
                + "so an early answer might not show; let the nodes use fdatasync for that file"
        }
        if state.hasBlockedWrite, !state.evidence.isComplete {
            return
                "power-off can't follow a write that syncs by io_submit or RWF_DSYNC, or opens a new file with O_DSYNC"
        }
        if state.unsyncedWrites > 0 {
            return "no node synced between request and answer for \(state.unsyncedWrites) of the load's writes; "
                + "a loss of power at such a time would lose them"
                + (state.hasSynchronousFiles ? ", unless they went to a file with O_DSYNC" : "")
        }
        return nil
    }

    func take(_ call: HeldCall) -> Bool {
        guard !call.isPlainSubmit else { return false }
        if call.isSync, holdsAtGate(call) { return true }
        ledgers[call.member].update { $0?.note(call) }
        if call.isSync || call.facts.kind == CSECCOMP_SUBMIT { syncTimes.update { $0.note(MonotonicClock.now()) } }
        var isTaken = false
        state.update { state in
            switch call.facts.kind {
            case CSECCOMP_CONNECT, CSECCOMP_BIND, CSECCOMP_TRUNCATE: break
            case CSECCOMP_FOREIGN: state.foreigners.insert(call.member)
            case CSECCOMP_RING:
                state.hasDeniedRing = true
                call.answer(error: ENOSYS)
                isTaken = true
            default:
                if call.facts.kind == CSECCOMP_SUBMIT { state.submitters.insert(call.member) }
                isTaken = state.withholdings[call.member]?.take(call) == true
            }
        }
        return isTaken
    }

    private func holdsAtGate(_ call: HeldCall) -> Bool {
        var isHeld = false
        ledgers[call.member].update { ledger in
            ledger?.noteChangedNames(at: SyncLedger.now)
            gate.update { isHeld = $0.holds(call, after: &ledger) }
        }
        if isHeld, call.facts.kind == CSECCOMP_FSYNC, let file = SeenFile(at: call.descriptorLink) {
            ledgers[call.member].update { $0?.truncations.note(comingSyncOf: file) }
        }
        return isHeld
    }

    /// Lets a member's calls pass again, and returns what it has done meanwhile.
    @discardableResult
    func endWithholding(of member: Int) -> Withholding? {
        var ended: Withholding?
        state.update { ended = $0.withholdings.removeValue(forKey: member) }
        ledgers[member].update { $0?.makesCopies = true }
        openGate(for: member)
        for call in ended?.calls ?? [] { call.release() }
        return ended
    }

    /// Lets the syncs begin that wait at a member's gate.
    func openGate(for member: Int, onlyOnce: Bool = false) {
        var gated: [HeldCall] = []
        gate.update {
            gated = $0.open(for: member)
            if onlyOnce { $0.close(for: [member]) }
        }
        for call in gated { ledgers[member].update { $0?.note(call) } }
        for call in gated { call.release() }
    }
}
