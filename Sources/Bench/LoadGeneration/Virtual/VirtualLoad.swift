import ProtocolKit
import Records
import Simulation
import Workload

/// A trial's load in virtual time. It has the arrivals, the retries and the recorder of a load on sockets.
package final class VirtualLoad: SimulatedLoad, @unchecked Sendable {  // one thread runs the simulation
    private struct User {
        var isBusy = false
        var intended: UInt64 = 0
        /// Counts the user's operations, so that a late hedge can be told from a due one.
        var operations = 0
    }

    /// Something that a user does later.
    private struct Appointment: Comparable {
        enum Kind: Equatable {
            case next, followUp
            case hedge(operation: Int)
        }

        var due: UInt64
        var user: Int
        var kind: Kind

        static func < (left: Self, right: Self) -> Bool { (left.due, left.user) < (right.due, right.user) }
        static func == (left: Self, right: Self) -> Bool { (left.due, left.user) == (right.due, right.user) }
    }

    /// How long the load waits for the first leader, and how often it looks for one and for a request to stop.
    private static let election = (longest: UInt64.seconds(250), look: UInt64.milliseconds(10))

    /// The least time from the start of a user's operation until its next.
    private static let shortestAttempt = UInt64.microseconds(50)

    private let plan: PlannedTrial
    private let roles: ClusterRoles
    private let trace: ArrivalTrace?
    private let interruption: Interruption
    private let readingKinds: [Int]
    private var users: [User]
    private var busyUsers = 0
    private var appointments = Heap<Appointment>()
    private var open: OpenLoop
    private var retries: Retries?
    /// Whether the attempt that has just ended is the one of a hedged read that doesn't count.
    private var isSpent = false
    private var thinking: SeededGenerator
    private var firstLook: UInt64?
    /// The steps by which the links still become slower before the warm-up.
    private var ramp: ArraySlice<Surroundings>
    private var nextRampStep: UInt64 = 0
    private var deadline = UInt64.max
    /// The earliest time at which the engine is known to call again.
    private var wakeTime = UInt64.max

    package private(set) var phase = LoadPhase.prologue
    package private(set) var recorder: LoadRecorder
    package private(set) var faults: FaultSchedule?
    package private(set) var firstLeader = NodeID(0)
    /// What the nodes had done when they had their first leader.
    package private(set) var countsWithLeader: SimulatedCounts?
    /// What the nodes had done when each phase began.
    package private(set) var counts: [LoadPhase: SimulatedCounts] = [:]
    package private(set) var snapshots: [(span: Range<UInt64>, bytes: Int)] = []
    /// The time of the engine's last call.
    private(set) var now: UInt64 = 0

    package init(
        _ plan: PlannedTrial, kinds: (all: [String], followUps: [String]), roles: ClusterRoles, trace: ArrivalTrace?,
        interruption: Interruption
    ) {
        (self.plan, self.roles, self.trace, self.interruption) = (plan, roles, trace, interruption)
        ramp = plan.surroundings.ramp[...]
        let count = plan.clients * plan.inFlight
        (users, open) = (Array(repeating: User(), count: count), OpenLoop(users: count))
        readingKinds = plan.readingKinds(among: kinds.all)
        retries = plan.retry.map { Retries($0, users: count, seed: plan.seed) }
        thinking = SeededGenerator(seed: plan.seed).split(0x7468_696E_6B)
        recorder = LoadRecorder(clients: plan.clients, kinds: kinds.all, followUpKinds: kinds.followUps)
        if plan.isClosedLoop { recorder.missing.users = count }
        if !plan.faults.isEmpty { recorder.availability = AvailabilityLedger(plan, kinds: kinds.all) }
    }

    // The engine numbers the users of one client consecutively, and a load numbers them client by client.
    private func simulated(_ user: Int) -> Int { user % plan.clients * plan.inFlight + user / plan.clients }
    private func own(_ user: Int) -> Int { user % plan.inFlight * plan.clients + user / plan.inFlight }

    private var isOffering: Bool { phase == .warmUp || phase == .window }

    // MARK: Phases

    package func advance(_ run: SimulatedRun) {
        now = run.now
        guard !interruption.isRequested else { return run.stop() }
        if now >= wakeTime { wakeTime = .max }
        if phase == .prologue { awaitLeader(run) }
        if phase == .warmUp, now >= recorder.windowStart { enter(.window, run) }
        injectFaults(run)
        if isOffering { admitArrivals(run) }
        if phase == .window, now >= recorder.windowEnd { beginDrain(run) }
        keepAppointments(run)
        endDrainIfDone(run)
        setAlarm(run)
    }

    private func injectFaults(_ run: SimulatedRun, holding client: Int? = nil) {
        guard !plan.faults.isEmpty, phase == .window, now < recorder.windowEnd else { return }
        // A fault may end operations at once, which calls back into this load.
        var struck = faults.take()
        let target = SimulatedTarget(run: run) { [self] in recorder.availability?.strike($0, at: now) }
        struck?.advance(target, holder: client.map { ($0, run.now) })
        faults = struck
    }

    private func enter(_ next: LoadPhase, _ run: SimulatedRun) {
        (phase, counts[next]) = (next, run.counts)
    }

    private func setAlarm(_ run: SimulatedRun) {
        guard phase < .epilogue else { return }
        var next = min(now + Self.election.look, deadline, appointments.elements.first?.due ?? .max)
        if phase == .warmUp { next = min(next, recorder.windowStart) }
        if phase == .window { next = min(next, recorder.windowEnd, faults?.nextTime(after: now) ?? .max) }
        next = min(next, open.schedule?.next ?? .max)
        guard next < wakeTime else { return }
        wakeTime = next
        run.wake(at: next)
    }

    private func awaitLeader(_ run: SimulatedRun) {
        let first = firstLook ?? now
        firstLook = first
        // Nodes start within a millisecond, and then connect.
        guard now >= first + Self.election.look else { return }
        if countsWithLeader == nil {
            guard let leader = run.leader ?? (roles.hasLeader ? nil : NodeID(0)) else {
                return now < first + Self.election.longest ? () : run.stop()
            }
            (firstLeader, countsWithLeader) = (leader, run.counts)
        }
        guard now >= nextRampStep else { return }
        nextRampStep = now + Surroundings.rampStepNanoseconds
        if let step = ramp.popFirst() { return run.surround(with: step) }
        run.surround(with: plan.surroundings)
        recorder.beginWindow(at: now + plan.warmUpNanoseconds, nanoseconds: plan.windowNanoseconds)
        faults = FaultSchedule(
            plan, nodes: plan.nodes, resolver: FaultResolver(roles, firstLeader: firstLeader),
            start: recorder.windowStart,
            polling: .simulator)
        enter(.warmUp, run)
        do {
            open.schedule = try OpenArrivals.of(plan, trace: trace, from: now)
        } catch {
            preconditionFailure("the arrivals were checked with the plan: \(error)")
        }
        if plan.isClosedLoop { for user in users.indices { offer(user, isFollowUp: false, run) } }
    }

    private func beginDrain(_ run: SimulatedRun) {
        enter(.drain, run)
        faults?.end(SimulatedTarget(run: run))
        snapshots = run.snapshots
        open.schedule = nil
        deadline = now + plan.timeoutNanoseconds + plan.timeoutNanoseconds / 16
        // As on sockets, cuts and pauses end with the window.
        run.heal()
        let all = appointments.elements
        appointments = Heap()
        for appointment in all {
            switch appointment.kind {
            case .followUp: appointments.insert(appointment)
            case .next: busyUsers -= 1
            case .hedge: break
            }
        }
    }

    private func endDrainIfDone(_ run: SimulatedRun) {
        guard phase == .drain, now >= deadline || (busyUsers == 0 && !open.isBacklogged) else { return }
        for user in users.indices where users[user].isBusy && retries?.standsForOperation(user) != false {
            recorder.leftOver(
                kind: run.attempt(of: simulated(user)).kind, client: user % plan.clients, user: user,
                intended: users[user].intended, at: now)
        }
        for arrival in open.close() { drop(arrival, run) }
        recorder.closeAccounts()
        enter(.epilogue, run)
        run.endLoad()
    }

    // MARK: Operations

    private func admitArrivals(_ run: SimulatedRun) {
        while let arrival = open.schedule?.popDue(min(now, recorder.windowEnd - 1)) {
            let isCounted = recorder.isCounted(arrival)
            if isCounted {
                recorder.account.offered &+= 1
                recorder.wakeLateness.record(0)
            }
            switch retries?.admitsArrival(at: now) == false ? .drop : open.admit(arrival) {
            case .start(let user): start(user, arrival: arrival, run)
            case .wait: break
            case .drop: drop(arrival, run)
            }
        }
    }

    private func drop(_ arrival: UInt64, _ run: SimulatedRun) {
        // The users' last operations are a sample of the mix.
        let sampled = Int(recorder.account.dropped % UInt64(users.count))
        let user = users[sampled].operations > 0 ? sampled : 0
        recorder.dropped(kind: run.attempt(of: simulated(user)).kind, intended: arrival, at: now)
    }

    private func start(_ user: Int, arrival: UInt64, _ run: SimulatedRun) {
        if recorder.isCounted(arrival) { recorder.backPressureWait.record(now - arrival) }
        begin(user, intended: arrival, isFollowUp: false, run)
    }

    /// Starts an operation that is due now and that no schedule has counted.
    private func offer(_ user: Int, isFollowUp: Bool, _ run: SimulatedRun) {
        if isFollowUp, faults?.awaitsHolder == true, run.canStart(simulated(user)) {
            injectFaults(run, holding: user % plan.clients)
        }
        if recorder.isCounted(now) { recorder.account.offered &+= 1 }
        begin(user, intended: now, isFollowUp: isFollowUp, run)
    }

    private func begin(_ user: Int, intended: UInt64, isFollowUp: Bool, _ run: SimulatedRun) {
        busyUsers += 1
        users[user] = User(isBusy: true, intended: intended, operations: users[user].operations + 1)
        run.start(simulated(user), isFollowUp: isFollowUp)
        guard let delay = retries?.hedgeNanoseconds else { return }
        appointments.insert(Appointment(due: now + delay, user: user, kind: .hedge(operation: users[user].operations)))
    }

    private func keepAppointments(_ run: SimulatedRun) {
        while appointments.elements.first?.due ?? .max <= now, let appointment = appointments.popFirst() {
            if case .hedge(let operation) = appointment.kind {
                hedge(appointment.user, operation, run)
                continue
            }
            busyUsers -= 1
            offer(appointment.user, isFollowUp: appointment.kind == .followUp, run)
        }
    }

    private func hedge(_ user: Int, _ operation: Int, _ run: SimulatedRun) {
        guard isOffering, users[user].isBusy, users[user].operations == operation, run.isWaiting(simulated(user)),
            readingKinds.contains(run.attempt(of: simulated(user)).kind), let twin = open.takeIdleUser()
        else { return }
        guard run.canStart(simulated(twin)) else { return free(twin, run) }
        retries?.pair(user, with: twin)
        busyUsers += 1
        users[twin] = User(isBusy: true, intended: users[user].intended, operations: users[twin].operations + 1)
        recorder.noteFurtherAttempt(intended: users[user].intended)
        run.start(simulated(twin), asTwinOf: simulated(user))
    }

    package func pause(beforeRepeatOf number: Int, _ ending: SimulatedEnding, in run: SimulatedRun) -> UInt64? {
        let (user, attempt) = (own(number), run.attempt(of: number))
        let fate = retries?.fate(
            of: user, Ending(ending), isRead: readingKinds.contains(attempt.kind), sent: attempt.sent, at: run.now,
            mayRepeat: isOffering)
        isSpent = fate == .spent
        guard case .again(let pause) = fate else { return nil }
        recorder.noteFurtherAttempt(intended: users[user].intended)
        return pause
    }

    package func ended(_ number: Int, _ ending: SimulatedEnding, followUpAfter pause: UInt64?, in run: SimulatedRun) {
        now = run.now
        let (user, attempt) = (own(number), run.attempt(of: number))
        busyUsers -= 1
        users[user].isBusy = false
        if !isSpent {
            recorder.ended(
                kind: attempt.kind, client: user % plan.clients, user: user, ending: Ending(ending),
                intended: users[user].intended, sent: attempt.sent, received: now)
        }
        // A client that fails at once takes no virtual time, and its user would never let the clock advance.
        let least = now - attempt.sent < Self.shortestAttempt ? Self.shortestAttempt : 0
        if let pause {
            wait(user, .followUp, for: max(pause, least), run)
        } else if !plan.isClosedLoop {
            free(user, run)
        } else if isOffering {
            wait(user, .next, for: max(plan.think.next(&thinking), least), run)
        }
        setAlarm(run)
    }

    private func wait(_ user: Int, _ kind: Appointment.Kind, for pause: UInt64, _ run: SimulatedRun) {
        guard pause > 0 else { return offer(user, isFollowUp: kind == .followUp, run) }
        busyUsers += 1
        appointments.insert(Appointment(due: now + pause, user: user, kind: kind))
    }

    private func free(_ user: Int, _ run: SimulatedRun) {
        if let arrival = open.arrival(for: user) { start(user, arrival: arrival, run) }
    }

    /// Ends the window of a run that has stopped before its load had ended.
    package func cutShort() {
        guard phase < .epilogue else { return }
        recorder.windowEnd = min(recorder.windowEnd, max(recorder.windowStart, now))
        recorder.account.inFlightAtEnd &+= UInt64(clamping: recorder.account.unaccounted)
        recorder.closeAccounts()
    }
}

extension Ending {
    fileprivate init(_ ending: SimulatedEnding) {
        switch ending {
        case .answered: self = .answered
        case .declined: self = .declined
        case .failed(let error): self = .failed(error)
        case .indeterminate(let error): self = .indeterminate(error)
        }
    }
}
