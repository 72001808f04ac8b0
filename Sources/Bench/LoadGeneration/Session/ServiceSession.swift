import ByteCoding
import Foundation
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Workload

/// The part of a load on sockets that knows its service: the operations that users draw, and the judge of the history.
final class ServiceSession<ProvidedService: Service>: AnyServiceSession {
    typealias Operation = ProvidedService.Operation
    typealias Invoke = (_ client: Int, OperationID, consuming Operation, _ now: UInt64) -> Void

    /// A user's state that only this service needs.
    struct Work {
        /// The user's number among those of all generators.
        let number: Int
        var source: ProvidedService.Source
        /// The note on the attempt in flight; nil without one.
        var note: ProvidedService.Note?
    }

    /// The operations that a user has to send later. Most loads have none, so they stay out of ``Work`` and of the cache.
    private struct Pending {
        /// The operation that must follow the last one.
        var followUp: Operation?
        /// The last operation, in a load that keeps them.
        var kept: (operation: Operation, note: ProvidedService.Note)?
    }

    /// An operation that has ended, until the history that generators share is locked for it.
    private struct Ended {
        var client: Int
        var user: Int
        var note: ProvidedService.Note
        var completion: Completion<ProvidedService.Result>
        var sent: UInt64
        var received: UInt64
        var node: Int32
    }

    /// If these were arguments, the optimiser would copy the initialiser for each driver.
    private struct ErasedDriver {
        let driver: any Driver
        let invoke: Invoke
    }

    let plan: PlannedTrial
    let clients: Range<Int>
    /// The driver's own method. A call through the protocol wouldn't be specialised.
    let invoke: Invoke
    let answerSource: AnswerSource
    /// Whether an operation is kept until it has ended, because it may have to wait or to be sent again.
    private let keepsOperations: Bool
    private let marksAmounts: Bool
    /// The users of a client lie together, because their answers come together. They are then loaded ahead.
    var work: OwnedArray<Work>
    /// Each user's place in `work`.
    let places: ContiguousArray<Int32>
    private var pending: ContiguousArray<Pending>
    let judged: ServiceHistory<ProvidedService.Judge>
    private var unrecorded: ContiguousArray<Ended> = []
    private var droppedSource: ProvidedService.Source?
    var scripted: [Operation] = []
    var part = ScriptRunner.Part.prologue
    var replicaPass: Int?
    /// The final reads beyond the source's own; nil until the load has ended.
    var furtherReads: [Operation]?
    var latestTries = WaveOfTries()
    /// A copy of the judge from the end of the load on, if the judge gets its history too late to plan second tries.
    var triesPlanner: ProvidedService.Judge?
    var rivals: RivalClients?
    var raceReach: RaceReach?
    private let promise: any ServicePromise
    /// Nil unless this generator puts the promise at stake in faults.
    var side: SideRequests<ProvidedService>?
    var stakedWrites: StakedWrites<Operation>?
    var removals: [Removals<Operation>] = []

    /// Only this is compiled for each driver. The rest is compiled for each service. Call only on the loop's queue.
    @inline(never)
    static func make<SystemDriver: Driver>(
        _ driver: SystemDriver, promise: ProvidedService.Promise, _ seat: LoadSeat, loop: EventLoop
    ) -> LoadSession
    where SystemDriver.Operation == Operation, SystemDriver.Result == ProvidedService.Result {
        let erased = ErasedDriver(driver: driver) { (client, id, operation: consuming Operation, now) in
            driver.invoke(client, id, consume operation, at: now)
        }
        let service = ServiceSession(erased, promise: promise, seat)
        let session = service.makeSession(erased, seat, loop: loop)
        // The session owns the driver and the service, so both outlive this call. It is made for every operation, and an
        // unowned reference would be retained each time.
        let (ownService, ownSession) = (Unmanaged.passUnretained(service), Unmanaged.passUnretained(session))
        driver.onComplete = { _, id, completion, now in
            ownService._withUnsafeGuaranteedRef { service in
                ownSession._withUnsafeGuaranteedRef { service.ended(id, completion, at: now, in: $0) }
            }
        }
        return session
    }

    @inline(never)
    private init(_ erased: ErasedDriver, promise: ProvidedService.Promise, _ seat: LoadSeat) {
        let (plan, clients) = (seat.plan, seat.share.clients)
        (self.plan, self.clients, invoke) = (plan, clients, erased.invoke)
        answerSource = (erased.driver as? any NodeNamingDriver)?.answerSource ?? AnswerSource()
        pending = ContiguousArray(repeating: Pending(), count: clients.count * plan.inFlight)
        self.promise = promise
        keepsOperations = plan.retry != nil || plan.strikesClients || plan.holdsUsers
        marksAmounts = plan.losesPower && Operation.self is any SummedOperation.Type
        judged =
            seat.history as? ServiceHistory
            ?? ServiceHistory(
                plan.isJudged ? ProvidedService.Judge(options: plan.workload, promise: promise) : nil,
                clients: plan.clients, inFlight: plan.inFlight, rivals: RivalClients.numbers(in: plan).count,
                judgesParts: seat.recording == .packed)
        let users = 0..<clients.count * plan.inFlight
        places = ContiguousArray(users.map { Int32($0 % clients.count * plan.inFlight + $0 / clients.count) })
        work = OwnedArray(
            users.map { place in
                let number = seat.share.user(place % plan.inFlight * clients.count + place / plan.inFlight)
                let options = plan.load(ofClient: number % plan.clients)
                return Work(
                    number: number,
                    source: ProvidedService.Source(user: number, users: plan.clients * plan.inFlight, options: options))
            })
    }

    @inline(never)
    private func makeSession(_ erased: ErasedDriver, _ seat: LoadSeat, loop: EventLoop) -> LoadSession {
        if seat.recording == .shared { loop.onPassEnd { self.flushHistory() } }
        let calls = ServiceCalls(send: { self.send($0, at: $1, in: $2) }, drawKind: { self.drawKind() })
        let session = LoadSession(seat, driver: erased.driver, service: self, calls: calls, loop: loop)
        if session.sendsSecondTries { updateDoubtingJudge { $0.expectSecondTries(session.scopeOfTries) } }
        if session.sendsSecondTries, RivalClients.nodes(in: plan) > 1,
            let read = doubtingJudge?.harmlessRead as? Operation
        {
            raceReach = RaceReach(readingKind: ProvidedService.kind(of: read))
        }
        let isThreatened = plan.faults.contains(where: \.threatensState)
        guard seat.share.generator == 0, plan.isJudged, isThreatened || plan.delaysReleases || plan.abandonsLocks else {
            return session
        }
        side = SideRequests(of: session) { [invoke] in invoke($0, $1, $2, $3) }
        if plan.delaysReleases {
            session.lateRelease = side?.makeLateRelease()
            session.pausedHolders = side?.makePausedHolders()
        }
        if plan.isQuietRepeat {
            session.lockProbe = side?.makeLockProbe()
            session.lockCrowd = side?.makeLockCrowd()
        }
        if isThreatened { session.stakes = side?.makeStakes(promise: promise) }
        if plan.abandonsLocks { session.abandonedLocks = side?.makeAbandonedLocks(promise: promise) }
        session.leadUp = PowerLossLeadUp(plan)
        stakedWrites = session.stakes as? StakedWrites<Operation>
        return session
    }

    var history: TrialHistory { judged }
    var kinds: (all: [String], followUps: [String]) { (ProvidedService.kinds, ProvidedService.followUpKinds) }

    // MARK: Operations

    private func send(_ attempt: LoadMachine.Attempt, at now: UInt64, in session: LoadSession) {
        let user = attempt.user
        switch attempt.origin {
        case .drawn:
            // A tuple's pattern would copy the operation.
            let operation: Operation
            let note: ProvidedService.Note
            (operation, note) = work[Int(places[user])].source.nextNoted()
            send(consume operation, note, by: user, at: now, in: session)
        case .followUp:
            guard let operation = pending[user].followUp.take() else { return }
            send(operation, ProvidedService.note(of: operation), by: user, at: now, in: session)
        case .retry, .hedge:
            let owner = if case .hedge(let other) = attempt.origin { other } else { user }
            guard let (operation, note) = pending[owner].kept else { return }
            send(operation, note, by: user, at: now, in: session)
        }
    }

    private func send(
        _ operation: consuming Operation, _ note: ProvidedService.Note, by user: Int, at now: UInt64,
        in session: LoadSession
    ) {
        let kind = ProvidedService.kind(of: operation)
        if keepsOperations {
            pending[user].kept = (copy operation, note)
            if session.holdsBack(user, kind: kind, at: now) { return }
            if session.blackout != nil, session.holdsInBlackout(user, kind: kind, operation: copy operation) { return }
            if marksAmounts { return sendMarked(consume operation, kind: kind, by: user, at: now, in: session) }
        }
        session.load.noteSent(by: user, kind: kind, at: now)
        work[Int(places[user])].note = note
        invoke(session.load.users[user].client, OperationID(UInt64(user)), consume operation, now)
    }

    /// Only the writes of a ``Blackout`` have odd amounts, so no other write can hide the loss of one.
    @inline(never)
    private func sendMarked(_ drawn: Operation, kind: Int, by user: Int, at now: UInt64, in session: LoadSession) {
        let marked = (drawn as? any SummedOperation)?.withAmount(odd: session.blackout != nil) as? Operation ?? drawn
        session.load.noteSent(by: user, kind: kind, at: now)
        work[Int(places[user])].note = ProvidedService.note(of: marked)
        invoke(session.load.users[user].client, OperationID(UInt64(user)), marked, now)
    }

    @inline(never)
    func ended(
        _ id: OperationID, _ completion: Completion<ProvidedService.Result>, at now: UInt64, in session: LoadSession
    ) {
        if completion.isMalformed { session.malformedAnswers += 1 }
        let user = Int(truncatingIfNeeded: id.rawValue)
        guard user < work.count else { return otherEnded(id, completion, at: now, in: session) }
        let place = Int(places[user])
        work.prefetch(place &+ 2)
        guard let note = work[place].note else { return }
        if case .answered(let result) = completion, !ProvidedService.fits(result, note) {
            return ended(id, .indeterminate(.malformedAnswer), at: now, in: session)
        }
        work[place].note = nil
        let ending = ProvidedService.ending(of: completion)
        if keepsOperations {
            if session.leadUp != nil, case .answered = ending, case .answered(let result) = completion {
                session.noteAnswerBeforePowerLoss(result, to: pending[user].kept?.operation, of: user, at: now)
                if session.load.recorder.overtime != nil {
                    side?.leftovers.note(answered: pending[user].kept?.operation)
                }
            }
            if case .indeterminate = ending {
                side?.leftovers.note(unanswered: pending[user].kept?.operation)
                side?.note(cutShort: pending[user].kept?.operation, sent: session.load.users[user].sent)
            }
            session.noteEndInBlackout(of: user, ending)
            if session.load.retries(user, after: ending, at: now) { return }
        }
        let own = session.load.users[user]
        if let reading = raceReach?.readingKind, own.kind != reading, case .answered = completion {
            raceReach?.noteWriteOfLoad(at: Int(answerSource.node))
        }
        record(client: own.client, user: work[place].number, note, completion, sent: own.sent, now, in: session)
        var pause: UInt64?
        if let (next, delay) = work[place].source.followUp(note, completion) {
            (pending[user].followUp, pause) = (next, delay)
            if keepsOperations, ProvidedService.holdsLocks { session.noteHoldBeforePowerLoss(by: user, at: now) }
        }
        if let next = session.load.end(user, ending, followUpAfter: pause, at: now) { send(next, at: now, in: session) }
    }

    func abandonAttempt(of user: Int, at now: UInt64, in session: LoadSession) {
        ended(OperationID(UInt64(user)), .indeterminate(.disconnected), at: now, in: session)
    }

    private func drawKind() -> Int {
        var source = droppedSource.take() ?? work[0].source
        defer { droppedSource = source }
        return ProvidedService.kind(of: source.nextNoted().operation)
    }

    // MARK: The history

    @inline(__always)
    func record(
        client own: Int, user: Int, _ note: ProvidedService.Note, _ completion: Completion<ProvidedService.Result>,
        sent started: UInt64, _ received: UInt64, in session: LoadSession
    ) {
        let client = clients.lowerBound + own
        // An operation is often started with the time of the answer before it, and sent a moment later. Checkers take
        // equal times as concurrent, and would let a user miss its own last write. A lock's hold must not grow by this.
        let sent = ProvidedService.holdsLocks ? started : min(started &+ 1, received)
        var node = AnswerLog.unknown
        // An operation that took no time was answered by its client, while that was handling another answer.
        if case .answered = completion, started != received { node = answerSource.node }
        switch session.recording {
        case .off: break
        case .own:
            judged.answers.record(node: node, answering: user, at: received)
            judged.judge?.record(
                client: client, user: user, note: note, completion: completion, sent: sent, received: received)
        case .shared:
            unrecorded.append(
                Ended(
                    client: client, user: user, note: note, completion: completion, sent: sent, received: received,
                    node: node))
        case .packed:
            session.journal.append(client: client, user: user, sent: sent, received: received) {
                ProvidedService.Judge.pack(note, completion, options: plan.workload, into: &$0)
            }
        }
    }

    func flushHistory() {
        guard !unrecorded.isEmpty else { return }
        judged.lock.lock()
        for ended in unrecorded {
            judged.answers.record(node: ended.node, answering: ended.user, at: ended.received)
            judged.judge?.record(
                client: ended.client, user: ended.user, note: ended.note, completion: ended.completion,
                sent: ended.sent, received: ended.received)
        }
        judged.lock.unlock()
        unrecorded.removeAll(keepingCapacity: true)
    }

    func giveUpOperations(at now: UInt64, in session: LoadSession) {
        for id in side?.close() ?? [] { ended(id, .indeterminate(.timedOut), at: now, in: session) }
        for (user, place) in places.map({ Int($0) }).enumerated() {
            guard let note = work[place].note.take() else { continue }
            let own = session.load.users[user]
            record(
                client: own.client, user: work[place].number, note, .indeterminate(.timedOut), sent: own.sent, now,
                in: session)
        }
    }
}
