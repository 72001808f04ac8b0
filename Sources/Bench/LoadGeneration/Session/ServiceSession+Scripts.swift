import LoopbackRuntime
import ProtocolKit
import Records
import Workload

// The operations that no user draws: those before and after the load, and those beside it.
extension ServiceSession {
    /// Without stakes, the last write before a loss of power may be to any key, and the epilogue reads only some.
    private var mustReadAllKeys: Bool {
        plan.losesPower && stakedWrites?.servesBlackouts != true
            && ProvidedService.Source.self is any RewritingSource.Type
    }

    var readsWritesOfBlackout: Bool { !mustReadAllKeys || plan.workload.keyCount <= BlackoutWrites.mostKeys }

    var readsKeys: Bool { ProvidedService.Source.self is any KeyReadingSource.Type }

    var hasWitnesses: Bool { Operation.self is any WitnessedOperation.Type }

    func sendBesideLoad(_ operations: [Any], avoiding busy: Set<Int>) {
        side?.send(operations.compactMap { $0 as? Operation }, avoiding: busy)
    }

    /// A fault may cost other people's systems any key, and so may their replication. A sample could miss it.
    private func makeFurtherReads() -> [Operation] {
        if mustReadAllKeys, readsWritesOfBlackout { return ProvidedService.Source.pins(options: plan.workload) }
        let isReplicating = judged.lock.withLock { judged.convergingJudge?.awaitsConvergence == true }
        guard plan.workload.keyPrefix != nil, !plan.faults.isEmpty || isReplicating,
            let source = ProvidedService.Source.self as? any KeyReadingSource.Type
        else { return [] }
        let reads = source.furtherReads(of: writtenKeys, most: 100_000, options: plan.workload)
        return reads.compactMap { $0 as? Operation }
    }

    private func writtenKeys() -> Set<Int64>? {
        // The judge gets the ranks' operations only later.
        guard !plan.hasSeveralClocks else { return nil }
        flushHistory()
        guard let judge = judged.lock.withLock({ judged.judge }) as? any KeyListingJudge else { return [] }
        return judge.writtenKeys
    }

    /// - Parameter places: nil for all.
    private func epilogue(at places: [Int]?) -> [Operation] {
        let staked = (stakedWrites?.placed ?? []).map { $0.read }
        let all = staked + (furtherReads ?? []) + ProvidedService.Source.epilogue(options: plan.workload)
        return places?.map { all[$0] } ?? all
    }

    func prepare(_ part: ScriptRunner.Part) -> Int {
        let staked = stakedWrites?.placed ?? []
        self.part = part
        if part == .epilogue, furtherReads == nil { furtherReads = makeFurtherReads() }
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

    func updateDoubtingJudge(_ change: (inout any DoubtingJudge) -> Void) {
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

    func touchWritesInDoubt() { side?.touchWritesInDoubt() }

    func forgetWritesInDoubt() { side?.cutShort = CutShort() }

    func makeVisitsToLatestWrites() -> Visits? { side?.makeVisitsToLatestWrites() }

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
        return (replicaPass + place % clients.count) % count
    }

    func abandonSideRequests(ofClient client: Int, at now: UInt64, in session: LoadSession) {
        let own = side?.underWay.filter { $0.value.client == client } ?? [:]
        for id in own.keys.sorted() { otherEnded(OperationID(id), .indeterminate(.disconnected), at: now, in: session) }
    }

    /// Handles the completion of a scripted operation, a stake's or a deletion.
    func otherEnded(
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
}
