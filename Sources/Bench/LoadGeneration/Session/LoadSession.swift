import LoopbackRuntime
import ProtocolKit
import Records
import Workload

/// Generates a trial's load, or a share of it, on one event loop: users who each do one thing at a time, on shared connections.
///
/// A closed loop starts a user's next operation when the last has ended. An open loop starts operations at times fixed
/// beforehand and measures latency from these: an operation that finds no free user waits, and its wait counts.
///
/// This class is compiled once for all systems. This file has its state, and each extension has one job. Arrivals are in
/// ``OpenLoop``, scripts in ``ScriptRunner``, the pauses for the judge in ``HistoryBound``, the removal of keys in
/// ``Cleanup``, and a service's own parts in ``ServiceSession``.
package class LoadSession: @unchecked Sendable {  // everything mutable is confined to the loop
    struct User {
        /// Its client among this generator's.
        var client: Int
        /// Its number among the users of all generators.
        var number: Int
        var isBusy = false
        var intended: UInt64 = 0
        var sent: UInt64 = 0
        var kind = 0
    }

    /// A user's next operation that isn't due yet.
    struct Delayed: Comparable {
        var due: UInt64
        var user: Int
        /// Whether the operation must follow the previous one, as a release follows a grant; otherwise it is drawn when
        /// it is due.
        var isFollowUp: Bool

        static func < (left: Delayed, right: Delayed) -> Bool { left.due < right.due }
    }

    let plan: PlannedTrial
    package let share: LoadShare
    package let firstClient: Int
    let clientCount: Int
    /// The number of users of all generators.
    let allUsers: Int
    package let history: TrialHistory
    package var recording: LoadSeat.Recording
    package let journal = Journal()
    /// When the next turn begins, if that is still to come.
    var plannedStart: UInt64?
    /// The most by which a turn began late, and how much of the windows that has cost, in nanoseconds.
    package var lateness = (longest: UInt64(0), inWindows: UInt64(0))
    /// The plan with the times and the seed of the turn in progress.
    var turn: PlannedTrial
    var longHolds = LongHolds()
    /// By side; empty until the first fault.
    var probes: [Int: OutageProbes] = [:]
    var isInterrupted = false
    /// The rest of the window that was closed so that the judge can settle, in nanoseconds.
    var nanosecondsLeft: UInt64 = 0
    /// When the generator pauses or discards the history by itself; nil if several share that decision.
    var historyBound: HistoryBound?
    package let loop: EventLoop
    var users: ContiguousArray<User> = []
    package var recorder: LoadRecorder
    var phase = LoadPhase.prologue
    var started: UInt64 = 0
    var busyUsers = 0
    var delayed = Heap<Delayed>()
    var open: OpenLoop
    /// The trace to replay, where the plan names one.
    let trace: ArrivalTrace?
    let think: [ThinkTime]
    /// Whether users start their next operation as soon as the last has ended.
    let isWithoutPause: Bool
    var thinking: SeededGenerator
    /// The operations that count towards the plan's `requests`: those due in the window, without their follow-ups.
    var issued = 0
    let mostIssued: Int
    /// When a drain or the epilogue ends at the latest.
    var deadline = UInt64.max
    /// How long after a window its operations are waited for.
    var drainNanoseconds: UInt64
    private(set) lazy var scripts = ScriptRunner(
        timeoutNanoseconds: plan.timeoutNanoseconds, setAlarm: { [unowned self] in loop.alarms.set(at: $0, $1) },
        send: { [unowned self] in sendScripted($0, $1, at: $2) })
    /// Whether some of the users' final reads stayed unanswered.
    var lacksFinalReads = false
    var failure: TrialError?
    /// Whether an operation that writes has ended without failing, or its outcome isn't known.
    var mayHaveWritten = false
    /// The kinds of operation that only read.
    let readingKinds: [Int]
    /// Nil if users give up an operation that isn't served.
    var retries: Retries?
    /// The clients that a fault has paused or killed, with what their users do once they run.
    var stoppedClients: [Int: (isKilled: Bool, waiting: [(_ now: UInt64) -> Void])] = [:]
    /// Whether the next client that goes on with a lock is paused, and the last client that was, with the time.
    var awaitsHolder = false
    var pausedHolder: LoadStatus.Holder?
    /// Whether an operation is kept until it has ended, because it may have to wait or to be sent again.
    let keepsOperations: Bool
    /// Deletes the load's keys, once the load is over.
    var cleanup: Cleanup?
    /// Called on the loop whenever a phase begins, with the time.
    package var onPhase: @Sendable (LoadPhase, UInt64) -> Void = { _, _ in }

    init(_ seat: LoadSeat, history: TrialHistory, kinds: [String], followUpKinds: [String], loop: EventLoop) {
        let (plan, clients) = (seat.plan, seat.share.clients)
        (self.plan, share, self.history, recording) = (plan, seat.share, history, seat.recording)
        (firstClient, clientCount, allUsers) = (clients.lowerBound, clients.count, plan.clients * plan.inFlight)
        if recording == .own { history.ownLoop = loop }
        mostIssued = plan.requests.map(seat.share.part) ?? .max
        readingKinds = plan.readingKinds(among: kinds)
        turn = plan
        drainNanoseconds = Self.drainNanoseconds(timeout: plan.timeoutNanoseconds)
        self.loop = loop
        trace = seat.trace
        think = clients.map(plan.think(ofClient:))
        if case .closed = plan.arrival {
            isWithoutPause = think.allSatisfy(\.isNone)
        } else {
            isWithoutPause = false
        }
        thinking = SeededGenerator(seed: plan.seed).split(0x7468_696E_6B + UInt64(seat.share.generator))
        let userCount = clients.count * plan.inFlight
        recorder = LoadRecorder(clients: clients.count, kinds: kinds, followUpKinds: followUpKinds)
        recorder.follow(seat.earlier)
        if case .closed = plan.arrival { recorder.missing.users = userCount }
        if !plan.faults.isEmpty { recorder.availability = AvailabilityLedger(plan, kinds: kinds, share: seat.share) }
        users = ContiguousArray((0..<userCount).map { User(client: $0 % clients.count, number: seat.share.user($0)) })
        open = OpenLoop(users: userCount)
        retries = plan.retry.map { Retries($0, users: userCount, seed: plan.seed &+ UInt64(seat.share.generator)) }
        keepsOperations =
            retries != nil
            || plan.faults.contains { if case .client? = try? $0.fault(leader: NodeID(0)) { true } else { false } }
    }

    // MARK: Service-specific hooks

    // Calls for every operation are closures, formed where the service's types are known. A generic class's method that
    // is called through its base class is never specialised, and takes five times as long.

    /// Draws a user's next operation and sends it.
    var startNext: (_ user: Int, _ intended: UInt64, _ now: UInt64) -> Void = { _, _, _ in isMissing() }
    /// Sends the operation that must follow a user's last.
    var startFollowUp: (_ user: Int, _ intended: UInt64, _ now: UInt64) -> Void = { _, _, _ in isMissing() }
    /// Draws the kind of an operation that is never sent, so that each counts under its kind.
    var drawKind: () -> Int = { isMissing() }

    /// Hands the operations that have ended to a judge that generators share.
    var flushHistory: () -> Void = {}

    /// Prepares the operations of a script and returns their number.
    func prepare(_ part: ScriptRunner.Part) -> Int { isMissing() }
    func sendScripted(_ place: Int, _ id: OperationID, at now: UInt64) { isMissing() }
    /// Sends an attempt of the operation that `owner` has kept.
    func sendKept(of owner: Int, by user: Int, at now: UInt64) { isMissing() }
    /// Ends a user's attempt in flight, if there is one, as that of a client that was killed.
    func abandonAttempt(of user: Int, at now: UInt64) { isMissing() }
    /// The driver, if its clients are ours.
    var ownClients: (any OwnClients)? { isMissing() }
    var probingDriver: (any ProbingDriver)? { isMissing() }
    /// Reports the operations still in flight to the judge.
    func giveUpOperations(at now: UInt64) { isMissing() }
    /// The cleanup of external servers: the number of deletions, and shell commands that print them.
    func prepareRemoval() -> (count: Int, shellCommands: [String]) { isMissing() }
    func sendRemoval(_ place: Int, client: Int, _ id: OperationID, at now: UInt64) { isMissing() }
    /// Cuts a client off from servers, replacing any earlier cut.
    func cut(_ client: Int, from servers: [Int]) { isMissing() }
    /// The positions of the servers that no client has turned to.
    var unusedServers: [Int] { isMissing() }
    var clientErrors: ServerErrors { isMissing() }
    package func stopClients() { isMissing() }
}

private func isMissing() -> Never { preconditionFailure("a service's session does this") }
