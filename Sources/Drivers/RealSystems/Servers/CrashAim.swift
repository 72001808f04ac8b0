import CSeccomp
import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import Records

/// Holds a member's thread between two steps of its work, so that its kill leaves that work half done.
///
/// A kill by the clock would have to hit the microseconds between them.
final class CrashAim: CallWatcher {
    private struct State {
        var gaps: StepGaps
        /// The members that are to be killed, until one of them waits.
        var members: [Int] = []
        var demand = StepGaps.Demand.betweenFiles
        /// The answers to clients since it was armed, or since it has let rare work pass.
        var answers: UInt64 = 0
        var latestSpared: UInt64 = 0
        /// The steps of those members since it was armed.
        var steps = 0
        /// The same for the latest wait that found no gap, if they were too few to show that none is left.
        var stepsOfIdleWait: Int?
        var resumption: Resumption
        /// The writes of all members to other files than their output.
        var fileWrites = 0
        /// The step of a send, by its socket. Finding that out takes longer than the send.
        var sends: [String: StepGaps.Step?] = [:]
        var held: (call: HeldCall, target: CrashTarget)?
    }

    /// A demand, and how long it lasts before a lower one follows.
    private typealias Stage = (demand: StepGaps.Demand, nanoseconds: UInt64)

    private static let rareNanoseconds = UInt64.seconds(5)
    /// The filter slows a member down, so rare work gets this much more time if the member has done too little.
    private static let extraNanoseconds = UInt64.seconds(20)
    /// A wait that finds no gap must see so many steps, and gets this much more time for them.
    private static let leastWork = (steps: 200, nanoseconds: UInt64.seconds(10))
    /// Resumed work has no series for rare requests, so it waits for more.
    private static let stepsForResumedWork = 3_000
    /// A member without data on disk may still note its role or its peers there.
    private static let writesOfData = 50
    private static let mostSockets = 4_096
    /// How long a start may take, and how long its work may go on when the member takes connections.
    private static let recoveryNanoseconds = (closed: UInt64.seconds(10), open: UInt64.milliseconds(300))

    /// The crashes in a gap after which a recovery has had work.
    private static let crashesForWork = 5

    /// How long a takeover may take, and how long its work may go on when service is back.
    private static let takeoverNanoseconds = (unserved: UInt64.seconds(15), served: UInt64.seconds(3))

    private let state: Guarded<State>
    private let series: CrashSeries
    private let stages: [Stage]
    /// The answers after which no rare work is to be expected any more; nil if it doesn't wait for such work.
    private let ampleAnswers: UInt64?
    private let clientPorts: [UInt16]
    private let isCancelled: @Sendable () -> Bool
    /// Whether a long wait has been in vain. The later ones are then short.
    private let hasWaitedInVain = Guarded(false)

    /// Says how a member has written without a call; nil if none was seen to.
    private let unseenWrites = Guarded<String?>(nil)

    /// Nil unless the plan's kills are aimed.
    init?(_ plan: PlannedTrial, in layout: Layout, isCancelled: @escaping @Sendable () -> Bool) {
        guard let series = plan.crashSeries else { return nil }
        self.series = series
        let awaitsRareWork = series.focus != .requests && !series.hasIdleRecoveries
        ampleAnswers = awaitsRareWork ? series.operationsOfWindow / UInt64(plan.nodes) : nil
        let first: [Stage] = [(.betweenFiles, .milliseconds(100)), (.untested, .milliseconds(200))]
        let inTurn: [Stage] = (1..<Self.crashesForWork).map { (.leavingWork(crashes: $0), .milliseconds(250)) }
        stages =
            switch series.focus {
            case .all: first + [(.testedOnce, Self.rareNanoseconds)]
            case .requests: first + [(.testedOnce, .seconds(2))]
            case .resumedWork: first + inTurn
            case .rareWork: [(.rare, Self.rareNanoseconds)]
            case .takeovers: [(.ofTakeover, 0)]
            }
        clientPorts = layout.ports.map { $0.first ?? 0 }
        self.isCancelled = isCancelled
        // A coordinator runs other code than its participants.
        let gaps = StepGaps(tellsMembersApart: plan.family == .commit)
        state = Guarded(State(gaps: gaps, resumption: Resumption(lateWorkNanoseconds: series.lateWorkNanoseconds)))
    }

    var watchedCalls: UInt32 { CSECCOMP_REQUESTS | CSECCOMP_DURABILITY }

    /// Waits until one of the members is in a gap that needs a crash. Its call stays held until ``release()``.
    func aim(at members: [Int]) -> CrashTarget {
        arm(members, stages[0].demand)
        for stage in stages {
            state.update { $0.demand = stage.demand }
            awaitHold(for: hasWaitedInVain.value ? stage.nanoseconds / 20 : stage.nanoseconds)
        }
        if !hasWaitedInVain.value {
            awaitAmpleWork()
            awaitLeastWork()
        }
        let target = disarm()
        hasWaitedInVain.set(target == .none)
        state.update { $0.resumption.noteCrash(at: target) }
        return target
    }

    /// The same for members that have just been started.
    func aimAtRecovery(of members: [Int], areOpen: () -> Bool) -> CrashTarget {
        state.update { $0.resumption.noteRestart() }
        arm(members, series.hasIdleRecoveries ? .afterChanges(state.value.resumption.allowedChanges) : .ofRecovery)
        let patience = Patience(nanoseconds: Self.recoveryNanoseconds.closed, isCancelled: isCancelled)
        while heldTarget == nil, !patience.isOver, !areOpen() { awaitHold(for: .milliseconds(20)) }
        if series.hasIdleRecoveries { awaitResumedWork() } else { awaitHold(for: Self.recoveryNanoseconds.open) }
        return disarm()
    }

    private func awaitResumedWork() {
        awaitHold(for: Resumption.usualNanoseconds)
        let earlyChanges = state.value.gaps.changes
        awaitHold(for: state.value.resumption.furtherNanoseconds)
        state.update {
            if $0.gaps.changes > earlyChanges { $0.resumption.isLate = true }
            $0.gaps.noteEndOfIdleRecovery()
        }
    }

    /// The same for members whose recovery is over, while requests meet what is half done.
    func aimAtLazyWork(of members: [Int], touch: () -> Void) -> CrashTarget {
        guard state.value.resumption.allowsTouch else { return .none }
        state.update { $0.resumption.noteTouch() }
        arm(members, .afterChanges(state.value.gaps.changes + 1))
        touch()
        awaitHold(for: Resumption.touchNanoseconds)
        let target = disarm()
        if target != .none { state.update { $0.gaps.noteLazyWork() } }
        return target
    }

    /// Returns the member that is held in its takeover; nil if none is. The kill before it has armed the hold.
    func awaitTakeover(isServing: () -> Bool) -> Int? {
        let patience = Patience(nanoseconds: Self.takeoverNanoseconds.unserved, isCancelled: isCancelled)
        repeat { awaitHold(for: .milliseconds(20)) } while heldTarget == nil && !patience.isOver && !isServing()
        awaitHold(for: Self.takeoverNanoseconds.served)
        return disarm() == .none ? nil : state.value.held?.call.member
    }

    private func arm(_ members: [Int], _ demand: StepGaps.Demand) {
        release()
        state.update {
            $0.members = members
            $0.demand = demand
            $0.answers = 0
            $0.steps = 0
        }
    }

    private func awaitHold(for nanoseconds: UInt64) {
        let patience = Patience(nanoseconds: nanoseconds, isCancelled: isCancelled)
        while heldTarget == nil, !patience.isOver { Pause.milliseconds(1) }
    }

    /// A member that answers no client, as a follower may not, gets no further time.
    private func awaitAmpleWork() {
        guard let ampleAnswers else { return }
        let patience = Patience(nanoseconds: Self.extraNanoseconds, isCancelled: isCancelled)
        while heldTarget == nil, !patience.isOver {
            let now = state.value
            let isBehind = now.answers > 0 && now.answers < ampleAnswers
            guard isBehind || MonotonicClock.now() < now.latestSpared + Self.rareNanoseconds else { return }
            Pause.milliseconds(1)
        }
    }

    /// A slow or stalled member may not have come to all of its gaps.
    private func awaitLeastWork() {
        let patience = Patience(nanoseconds: Self.leastWork.nanoseconds, isCancelled: isCancelled)
        let wanted = series.hasIdleRecoveries ? Self.stepsForResumedWork : Self.leastWork.steps
        while heldTarget == nil, state.value.steps < wanted, !patience.isOver { Pause.milliseconds(1) }
        state.update { $0.stepsOfIdleWait = $0.held == nil && $0.steps < Self.leastWork.steps ? $0.steps : nil }
    }

    private func disarm() -> CrashTarget {
        state.update { $0.members = [] }
        return heldTarget ?? .none
    }

    func noteMappedFiles(of processes: [pid_t]) {
        var paths: [String] = []
        for process in processes {
            do {
                paths += try WritableFiles.mappedFiles(of: process)
            } catch {
                // One that has ended meanwhile has no maps.
                guard ProcessStates.of(process).contains(where: { !"ZX".unicodeScalars.contains($1) }) else { continue }
                unseenWrites.set("a node's mapped files couldn't be listed")
            }
        }
        // Shared memory holds no lasting state.
        guard let path = paths.first(where: { !$0.hasPrefix("/dev/") && !$0.hasSuffix("-shm") }) else { return }
        unseenWrites.set("a node writes to '\(path.split(separator: "/").last ?? "")' through mapped memory")
    }

    /// Says why no crash can be aimed at some steps; nil if no such step was seen.
    var stepsOutOfReach: String? {
        let takeover = "a node takes further steps while another is down; to test those, let one fault kill both"
        let lacksTakeover = !series.areTakeoversTested && state.value.gaps.hasUntestedTakeover
        let idleness = state.value.stepsOfIdleWait.map { "the nodes to be killed took only \($0) steps in over 10 s" }
        return unseenWrites.value ?? (lacksTakeover ? takeover : idleness)
    }

    /// It proves nothing, since the files may be logs that no recovery reads.
    var seesDataOnDisk: Bool { state.value.fileWrites >= Self.writesOfData }

    var seesRequestsInParts: Bool { state.value.gaps.hasRequestsInParts }

    func noteKill(of member: Int) {
        if let nodes = series.focus.nodesOfTakeovers, state.value.gaps.areAllUp {
            arm(nodes.filter { $0 != member }, .ofTakeover)
        }
        state.update { $0.gaps.noteKill(of: member) }
    }

    func noteStart(of member: Int) {
        // No kill follows a hold that comes now.
        if series.focus.nodesOfTakeovers != nil { arm([], .ofTakeover) }
        state.update { $0.gaps.noteStart(of: member) }
    }

    func release() {
        state.update { $0.held.take()?.call.release() }
    }

    private var heldTarget: CrashTarget? { state.value.held?.target }

    func take(_ call: HeldCall) -> Bool {
        if call.facts.kind == CSECCOMP_RING { unseenWrites.set("a node may write through io_uring") }
        if call.facts.kind == CSECCOMP_SUBMIT { unseenWrites.set("a node may write through io_submit") }
        guard let step = step(of: call) else { return false }
        var isHeld = false
        state.update { state in
            if case .file = step, call.facts.descriptor > STDERR_FILENO { state.fileWrites += 1 }
            let sighting = state.gaps.gap(before: step, of: call.facts.thread, in: call.member)
            guard state.members.contains(call.member) else { return }
            state.steps += 1
            if step == .answer { state.answers += 1 }
            if sighting?.isSpared == true {
                state.answers = 0
                state.latestSpared = MonotonicClock.now()
            }
            guard let sighting, let target = state.gaps.takeCrash(in: sighting, state.demand) else { return }
            state.members = []
            state.held = (call, target)
            isHeld = true
        }
        return isHeld
    }

    private func step(of call: HeldCall) -> StepGaps.Step? {
        if call.facts.kind == CSECCOMP_TRUNCATE || (call.openFlags ?? 0) & O_TRUNC != 0 {
            return .truncation(call.fileName)
        }
        let isWrite = call.facts.kind == CSECCOMP_WRITE || call.facts.kind == CSECCOMP_SYNCED_WRITE
        guard isWrite, let link = AtomicFile.linkTarget(call.descriptorLink) else {
            return call.writeTarget == .nameOfFile ? .name(call.fileName) : nil
        }
        guard link.hasPrefix("socket:") else { return link.hasPrefix("/") ? .file(link) : nil }
        var step: StepGaps.Step?
        state.update { state in
            if state.sends.count == Self.mostSockets { state.sends = [:] }
            step = state.sends[link] ?? send(call, on: link)
            state.sends[link] = .some(step)
        }
        return step
    }

    /// Nil if the socket only wakes another thread.
    private func send(_ call: HeldCall, on link: String) -> StepGaps.Step? {
        guard call.writeTarget == .connection else { return nil }
        return isToClient(call) ? .answer : .message(link)
    }

    private func isToClient(_ call: HeldCall) -> Bool {
        guard let socket = call.copySocket() else { return false }
        defer { close(socket) }
        // An IPv6 address has its port in the same place.
        var own = sockaddr_in()
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let result = withUnsafeMutablePointer(to: &own) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(socket, $0, &length) }
        }
        return result == 0 && UInt16(bigEndian: own.sin_port) == clientPorts[call.member]
    }
}
