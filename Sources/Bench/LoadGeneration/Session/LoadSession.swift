import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// Runs a ``LoadMachine`` on one event loop, between the service's prologue and its epilogue.
///
/// This class is compiled once for all systems. The code that needs a service's types is in ``ServiceSession``.
package final class LoadSession: @unchecked Sendable {  // everything mutable is confined to the loop
    let plan: PlannedTrial
    package let share: LoadShare
    package let loop: EventLoop
    package let history: TrialHistory
    package let journal = Journal()
    let driver: any Driver
    let service: any AnyServiceSession
    let calls: ServiceCalls
    var load: LoadMachine
    package var recording: LoadSeat.Recording
    /// The turn that waits for its start.
    var planned: (turn: LoadTurn, start: UInt64)?
    /// The most by which a turn began late, and how much of the windows that has cost, in nanoseconds.
    package private(set) var lateness = (longest: UInt64(0), inWindows: UInt64(0))
    /// By side; empty until the first fault, or until the window begins on running servers.
    var probes: [Int: OutageProbes] = [:]
    /// Nil unless this generator puts the promise at stake in faults.
    var stakes: (any Stakes)?
    /// Nil unless a fault pauses the holder of a user's own lock.
    var lateRelease: LateRelease?
    var pausedHolders: PausedHolders?
    /// Nil unless a real system's leases are at stake.
    var abandonedLocks: AbandonedLocks?
    /// Nil unless the trial repeats faults while no lock is held.
    var lockProbe: LockProbe?
    var lockCrowd: LockCrowd?
    /// Nil unless all nodes are about to lose power.
    var blackout: Blackout?
    var leadUp: PowerLossLeadUp?
    var recovery = RecoveryTest()
    /// When each fault struck.
    var strikes: [Strike] = []
    var isInterrupted = false
    /// The rest of the window that was closed so that the judge can settle, in nanoseconds.
    var nanosecondsLeft: UInt64 = 0
    /// When the generator pauses or discards the history by itself; nil if several share that decision.
    var historyBound: HistoryBound?
    var epilogueDeadline = UInt64.max
    /// Makes the driver of further clients with these numbers. If a node is given, they know only that one.
    var makeDriver: ((Range<Int>, _ node: Int?) throws -> any Driver)?
    /// Nil until there are second tries to send.
    var rivals: RivalClients?
    var spareNodes: SpareNodes?
    /// Whether second tries are under way on servers that outlive the run.
    var hasTriesToUndo = false
    var isUndoingTries = false
    private(set) lazy var scripts = ScriptRunner(
        timeoutNanoseconds: plan.timeoutNanoseconds, toleratedSilence: toleratedSilence,
        mostDepth: harmlessDepth,
        setAlarm: { [unowned self] in loop.alarms.set(at: $0, $1) },
        send: { [unowned self] in service.sendScripted($0, $1, at: $2) })
    /// A series of faults may leave a saga with a backlog, and its bank answers no read until that is done.
    private var toleratedSilence: UInt64 { plan.isQuietRepeat ? .seconds(60) : plan.followsEvents ? .seconds(10) : 0 }
    /// Whether some of the users' final reads stayed unanswered, or the time for the reads ran out.
    var lacksFinalReads = false
    var malformedAnswers = 0
    var hasFinalReads = false
    var endOfRepeatedReads: UInt64?
    /// How the replicas of an eventually consistent store differed from its writes at the last look.
    var divergence: String?
    /// Nil unless they are several nodes from a system file.
    var replicaReads: ReplicaReads?
    /// Whether each key or lock has been tried once more after the faults, and whether one of them stayed stuck.
    var hasRewritten = false
    var lacksRewrites = false
    /// Whether the verdict depends on the reads after the load, so that all are sent, and those that fail tried again.
    var insistsOnReads = false
    var failure: TrialError?
    /// The clients that a fault has paused or killed, with the attempts that they send once they run.
    var stoppedClients: [Int: (isKilled: Bool, waiting: [LoadMachine.Attempt])] = [:]
    /// Whether the next client that goes on with a lock is paused, and the last client that was, with the time.
    var awaitsHolder = false
    var pausedHolder: LoadStatus.Holder?
    /// Deletes the load's keys, once the load is over.
    var cleanup: Cleanup?
    /// Called on the loop whenever a phase begins, with the time.
    package var onPhase: @Sendable (LoadPhase, UInt64) -> Void = { _, _ in }

    /// Call only on the loop's queue.
    @inline(never)
    init(_ seat: LoadSeat, driver: any Driver, service: any AnyServiceSession, calls: ServiceCalls, loop: EventLoop) {
        (plan, share, recording, history) = (seat.plan, seat.share, seat.recording, service.history)
        (self.driver, self.service, self.calls, self.loop) = (driver, service, calls, loop)
        load = LoadMachine(seat, kinds: service.kinds.all, followUpKinds: service.kinds.followUps)
        load.recorder.setbacks = PartialOutages()
        if plan.faults.isEmpty {
            load.recorder.silences = Silences(
                from: seat.earlier.windowNanoseconds, shortest: OutageRecord.noteworthyNanoseconds / 2)
        }
        if recording == .own { history.ownLoop = loop }
        loop.onTimer(next: { [unowned self] in nextTime }) { [unowned self] _ in advance() }
    }

    package var recorder: LoadRecorder { load.recorder }
    var phase: LoadPhase { load.phase }

    private var nextTime: UInt64 {
        let own: UInt64? =
            switch phase {
            case .rest: planned?.start
            case .window: historyBound?.nextLook
            case .epilogue: epilogueDeadline
            case .prologue, .warmUp, .drain, .ended: nil
            }
        return min(load.nextTime, own ?? .max)
    }

    /// Does all that is due.
    func advance() {
        let now = MonotonicClock.now()
        if let (turn, start) = planned, now >= start { begin(turn, at: start, now: now) }
        if phase == .window, now >= historyBound?.nextLook ?? .max, now < load.recorder.windowEnd {
            switch historyBound?.look(holding: history.heldRecords, isBacklogged: load.open.isBacklogged, at: now) {
            case .nothing, nil: break
            case .settling: shortenWindow(to: now)
            case .discarding: history.giveUp()
            }
        }
        while let step = load.nextStep(at: now, self) {
            switch step {
            case .send(let attempt): calls.send(attempt, now, self)
            case .entered(let phase): enter(phase, now)
            }
        }
        if now >= epilogueDeadline { undoSecondTries(at: now) }
        guard phase == .epilogue, now >= epilogueDeadline else { return }
        if !isInterrupted { lacksFinalReads = true }
        end(now)
    }

    func begin(_ turn: LoadTurn, at start: UInt64, now: UInt64) {
        planned = nil
        load.begin(turn, at: start, now: now)
        lateness.longest = max(lateness.longest, now - start)
        lateness.inWindows += min(turn.windowNanoseconds, now - min(now, load.recorder.windowStart))
        enter(.warmUp, now)
        abandonedLocks?.leadUp(at: now, windowStart: load.recorder.windowStart)
        stakes?.placeAtStart(at: now, windowStart: load.recorder.windowStart)
    }

    func enter(_ next: LoadPhase, _ now: UInt64) {
        load.phase = next
        service.flushHistory()
        onPhase(next, now)
        if next == .window, plan.subject.sharesServers { beginProbes() }
    }

    func shortenWindow(to time: UInt64) {
        let end = load.recorder.windowEnd
        nanosecondsLeft = end - min(end, max(time, load.recorder.windowStart))
        load.recorder.windowEnd -= nanosecondsLeft
    }

    func end(_ now: UInt64) {
        guard phase != .ended else { return }
        // Each operation still in flight may have taken effect, or may still do so.
        service.giveUpOperations(at: now, in: self)
        if load.users.contains(where: \.isBusy) || (phase == .prologue && scripts.isBusy && failure == nil) {
            load.mayHaveWritten = true
        }
        load.abandon()
        enter(.ended, now)
    }
}

extension LoadSession: LoadRuntime {
    func isRunning(client: Int) -> Bool { stoppedClients[client] == nil }
    func drawKind() -> Int { calls.drawKind() }
}
