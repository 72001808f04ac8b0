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
    private struct Work {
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

    private let plan: PlannedTrial
    private let clients: Range<Int>
    /// The driver's own method. A call through the protocol wouldn't be specialised.
    private let invoke: Invoke
    private let answerSource: AnswerSource
    /// Whether an operation is kept until it has ended, because it may have to wait or to be sent again.
    private let keepsOperations: Bool
    private let marksAmounts: Bool
    /// The users of a client lie together, because their answers come together. They are then loaded ahead.
    private var work: OwnedArray<Work>
    /// Each user's place in `work`.
    private let places: ContiguousArray<Int32>
    private var pending: ContiguousArray<Pending>
    private let judged: ServiceHistory<ProvidedService.Judge>
    private var unrecorded: ContiguousArray<Ended> = []
    private var droppedSource: ProvidedService.Source?
    private var scripted: [Operation] = []
    private var part = ScriptRunner.Part.prologue
    var replicaPass: Int?
    private(set) var latestTries = WaveOfTries()
    /// A copy of the judge from the end of the load on, if the judge gets its history too late to plan second tries.
    private var triesPlanner: ProvidedService.Judge?
    private var rivals: RivalClients?
    private(set) var raceReach: RaceReach?
    private let promise: any ServicePromise
    /// Nil unless this generator puts the promise at stake in faults.
    private var side: SideRequests<ProvidedService>?
    private var stakedWrites: StakedWrites<Operation>?
    private var removals: [Removals<Operation>] = []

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
        let releasesLate = plan.isUsersOwn && plan.pausesHolder
        guard seat.share.generator == 0, plan.isJudged, isThreatened || releasesLate else { return session }
        side = SideRequests(of: session) { [invoke] in invoke($0, $1, $2, $3) }
        if releasesLate { session.lateRelease = side?.makeLateRelease() }
        if plan.isQuietRepeat { session.lockProbe = side?.makeLockProbe() }
        if isThreatened { session.stakes = side?.makeStakes(promise: promise) }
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
    private func ended(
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
            if session.leadUp != nil, case .answered = ending {
                session.noteAnswerBeforePowerLoss(
                    to: pending[user].kept?.operation, sent: session.load.users[user].sent, at: now)
            }
            if case .indeterminate = ending { side?.leftovers.note(unanswered: pending[user].kept?.operation) }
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

    /// Handles the completion of a scripted operation, a stake's or a deletion.
    private func otherEnded(
        _ id: OperationID, _ completion: Completion<ProvidedService.Result>, at now: UInt64, in session: LoadSession
    ) {
        if let request = side?.underWay[id.rawValue] {
            if case .answered(let result) = completion, !ProvidedService.fits(result, request.note) {
                return ended(id, .indeterminate(.malformedAnswer), at: now, in: session)
            }
            side?.underWay[id.rawValue] = nil
            if case .indeterminate = completion { side?.leftovers.note(unanswered: request.operation) }
            recordBesideLoad(client: request.client, request.note, completion, sent: request.sent, now, in: session)
            return request.then(completion, now)
        }
        let isRemoval = id.rawValue >= Cleanup.firstID
        let asked =
            isRemoval
            ? session.cleanup?.place(of: id).flatMap(removal(at:)) : session.scripts.place(of: id).map { scripted[$0] }
        if case .answered(let result) = completion, let asked,
            !ProvidedService.fits(result, ProvidedService.note(of: asked))
        {
            return ended(id, .indeterminate(.malformedAnswer), at: now, in: session)
        }
        var ending = ProvidedService.ending(of: completion)
        if isRemoval { return session.cleanup?.ended(id, ending) ?? () }
        let mustCommit = if case .secondTries = part { false } else { session.phase == .epilogue }
        if mustCommit, case .answered(let result) = completion, ProvidedService.isAborted(result) {
            ending = .failed(.overloaded)
        }
        // Most promises allow an old value for a while, so the read is repeated.
        if part == .readsBack, case .answered(let result) = completion, side?.showsRewrite(result) == false {
            ending = .failed(.overloaded)
        }
        if session.phase == .prologue, !ending.hasFailed { session.load.mayHaveWritten = true }
        session.scripts.ended(id, ending, at: now) { place, sent in
            let note = ProvidedService.note(of: scripted[place])
            if case .answered(let result) = completion { noteReach(of: place, result) }
            noteReplicaRead(at: place, ending, in: session)
            recordBesideLoad(client: client(ofScripted: place), note, completion, sent: sent, now, in: session)
        }
    }

    private func noteReplicaRead(at place: Int, _ ending: Ending, in session: LoadSession) {
        var key = place
        if case .replicaReads(let places, _) = part { key = places[place] } else if part != .epilogue { return }
        switch ending {
        case .answered, .declined:
            let node = answerSource.node == AnswerLog.unknown ? nil : Int(answerSource.node)
            session.replicaReads?.noteAnswer(to: key, by: node)
        case .failed(let error), .indeterminate(let error): session.replicaReads?.noteFailure(of: key, error)
        }
    }

    private func noteReach(of place: Int, _ result: ProvidedService.Result) {
        guard case .secondTries = part, let node = rivals?.answerSource.node, node != AnswerLog.unknown else { return }
        guard ProvidedService.kind(of: scripted[place]) != raceReach?.readingKind else { return }
        raceReach?.noteTry(at: place, node: Int(node), isCommitted: !ProvidedService.isAborted(result))
    }

    @inline(never)
    private func recordBesideLoad(
        client: Int, _ note: ProvidedService.Note, _ completion: Completion<ProvidedService.Result>, sent: UInt64,
        _ now: UInt64, in session: LoadSession
    ) {
        let user = plan.clients * plan.inFlight + clients.lowerBound + client
        if let rivals { answerSource.node = rivals.answerSource.node }
        record(client: client, user: user, note, completion, sent: sent, now, in: session)
        triesPlanner?.record(client: client, user: user, note: note, completion: completion, sent: sent, received: now)
        flushHistory()
    }

    private func drawKind() -> Int {
        var source = droppedSource.take() ?? work[0].source
        defer { droppedSource = source }
        return ProvidedService.kind(of: source.nextNoted().operation)
    }

    /// Without stakes, the last write before a loss of power may be to any key, and the epilogue reads only some.
    private var mustReadAllKeys: Bool {
        plan.losesPower && stakedWrites == nil && ProvidedService.Source.self is any RewritingSource.Type
    }

    var readsWritesOfBlackout: Bool { !mustReadAllKeys || plan.workload.keyCount <= BlackoutWrites.mostKeys }

    var hasWitnesses: Bool { Operation.self is any WitnessedOperation.Type }

    func sendBesideLoad(_ operations: [Any], avoiding busy: Set<Int>) {
        side?.send(operations.compactMap { $0 as? Operation }, avoiding: busy)
    }

    private var readsAfterBlackout: [Operation] {
        mustReadAllKeys && readsWritesOfBlackout ? ProvidedService.Source.pins(options: plan.workload) : []
    }

    /// - Parameter places: nil for all.
    private func epilogue(at places: [Int]?) -> [Operation] {
        let staked = (stakedWrites?.placed ?? []).map { $0.read }
        let all = staked + readsAfterBlackout + ProvidedService.Source.epilogue(options: plan.workload)
        return places?.map { all[$0] } ?? all
    }

    func prepare(_ part: ScriptRunner.Part) -> Int {
        let staked = stakedWrites?.placed ?? []
        self.part = part
        if part == .epilogue, plan.hasSeveralClocks { triesPlanner = doubtingJudge as? ProvidedService.Judge }
        scripted =
            switch part {
            case .prologue: staked.map { $0.write } + ProvidedService.Source.prologue(options: plan.workload)
            case .pins: ProvidedService.Source.pins(options: plan.workload)
            case .finalReads: ProvidedService.Source.finalReads(of: places.lazy.map { self.work[Int($0)].source })
            case .epilogue: epilogue(at: nil)
            case .replicaReads(let places, _): epilogue(at: places)
            case .secondTries(let wave, let isEnding): secondTries(inWave: wave, isEnding: isEnding)
            case .rewrites, .readsBack: side?.readsBack ?? []
            }
        return scripted.count
    }

    func noteObstacleToTries(_ reason: String?) { updateDoubtingJudge { $0.noteObstacleToTries(reason) } }

    private func updateDoubtingJudge(_ change: (inout any DoubtingJudge) -> Void) {
        judged.lock.withLock {
            guard var judge = judged.judge as? any DoubtingJudge else { return }
            change(&judge)
            judged.judge = judge as? ProvidedService.Judge
        }
    }

    func adoptRivals(of session: LoadSession) {
        rivals = session.rivals
        rivals?.onComplete { [unowned self, unowned session] id, completion, now in
            guard let completion = completion as? Completion<ProvidedService.Result> else { return }
            ended(id, completion, at: now, in: session)
        }
    }

    var doubtingJudge: (any DoubtingJudge)? {
        judged.lock.withLock { (triesPlanner ?? judged.judge) as? any DoubtingJudge }
    }

    private func secondTries(inWave wave: Int, isEnding: Bool) -> [Operation] {
        raceReach?.endWave(races: latestTries.races)
        latestTries = doubtingJudge?.secondTries(inWave: wave, isEnding: isEnding) ?? WaveOfTries()
        return latestTries.operations.compactMap { $0 as? Operation }
    }

    func makeLockVisits() -> Visits? { side?.makeLockVisits() }

    func expectPowerLoss() { side?.leftovers.expectLoss() }

    func makeRecoveryVisits(isWide: Bool) -> [Visits] { side?.makeRecoveryVisits(isWide: isWide) ?? [] }

    func sendScripted(_ place: Int, _ id: OperationID, at now: UInt64) {
        if case .secondTries = part, let rivals {
            return rivals.send(
                scripted[place], id, by: client(ofScripted: place), at: now, after: latestTries.delays[place])
        }
        // Each attempt is a new write, to the key of the read at its place.
        if part == .rewrites, let side { scripted[place] = side.rewrite(at: place) }
        invoke(client(ofScripted: place), id, scripted[place], now)
    }

    private func client(ofScripted place: Int) -> Int {
        if case .secondTries(let wave, _) = part, let rivals { return rivals.number(at: place, inWave: wave) }
        if case .replicaReads(_, let client) = part { return client }
        guard let replicaPass else { return place % clients.count }
        // The client after the last one must have the next node too.
        let count = clients.count < plan.nodes ? clients.count : clients.count / plan.nodes * plan.nodes
        return (replicaPass + place) % count
    }

    // MARK: The history

    @inline(__always)
    private func record(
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

    // MARK: Removal

    var knowsWrites: Bool { work.indices.allSatisfy { work[$0].source.knowsWrites } }

    func prepareRemoval(ofOwnWrites: Bool) -> (count: Int, shellCommands: [String]) {
        let loads = [plan.workload] + (0..<plan.clients).map(plan.load(ofClient:))
        removals = []
        for load in Set(loads).sorted(by: { "\($0.mix)" < "\($1.mix)" }) {
            guard let list = ProvidedService.Source.removals(options: load) else { continue }
            if !removals.contains(where: { $0.shellCommand == list.shellCommand }) { removals.append(list) }
        }
        var shellCommands = removals.map(\.shellCommand)
        if ofOwnWrites, let own = ProvidedService.Source.removals(after: work.indices.map { work[$0].source }) {
            removals = [own]
        }
        if let staked = stakedWrites?.placed {
            let operations = staked.map { $0.removal }
            let command = "(\(staked.map { $0.shellCommand }.joined(separator: "; ")))"
            removals.append(Removals(count: staked.count, shellCommand: command) { operations[$0] })
            shellCommands.append(command)
        }
        return (removals.reduce(0) { $0 + $1.count }, shellCommands)
    }

    func sendRemoval(_ place: Int, client: Int, _ id: OperationID, at now: UInt64) {
        if let operation = removal(at: place) { invoke(client, id, operation, now) }
    }

    private func removal(at place: Int) -> Operation? {
        var place = place
        for list in removals {
            if place < list.count { return list.operation(place) }
            place -= list.count
        }
        return nil
    }
}
