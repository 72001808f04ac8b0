import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// The operations of ``Stakes``. They go into the history, and into no figure.
final class SideRequests<ProvidedService: Service> {
    typealias Operation = ProvidedService.Operation
    typealias Answer = Completion<ProvidedService.Result>

    struct Request {
        let client: Int
        let operation: Operation
        var note: ProvidedService.Note { ProvidedService.note(of: operation) }
        let sent: UInt64
        let then: (Answer, _ now: UInt64) -> Void
    }

    unowned let session: LoadSession
    private let invoke: (_ client: Int, OperationID, Operation, _ now: UInt64) -> Void
    /// Above those of users, and below those of scripts.
    private var nextID: UInt64 = 1 << 39
    private var isClosed = false
    private var nextLock: UInt16 = 0
    private var locksOfFailedReleases: Set<UInt16> = []
    private var rewrites = 0
    var renewals = 0
    var leftovers: Leftovers
    var cutShort = CutShort()
    var underWay: [UInt64: Request] = [:]

    init(of session: LoadSession, invoke: @escaping (Int, OperationID, Operation, UInt64) -> Void) {
        self.session = session
        self.invoke = invoke
        leftovers = Leftovers(options: session.plan.workload)
    }

    /// Sends nothing more, and returns the operations that are under way.
    func close() -> [OperationID] {
        isClosed = true
        return underWay.keys.sorted().map { OperationID($0) }
    }

    /// Only known while an answer is handled.
    private var answeringNode: Int? {
        guard let node = (session.driver as? any NodeNamingDriver)?.answerSource.node else { return nil }
        return node == AnswerLog.unknown ? nil : Int(node)
    }

    /// The stakes that the service has; nil if it has none.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeStakes(promise: any ServicePromise) -> (any Stakes)? {
        let plan = session.plan
        if let source = ProvidedService.Source.self as? any WriteStakingSource.Type {
            let probes = StakedWrites<Operation>.Probes(
                count: plan.nodes, refusals: { [self] in session.refusedConnections(of: $0) })
            let mustConverge = session.comparesReplicas && plan.nodes > 1
            return StakedWrites<Operation>(
                of: source, plan, probes: mustConverge ? probes : nil,
                setAlarm: { [self] in session.loop.alarms.set(at: $0, $1) }
            ) {
                [self] operation, place, done in
                let client = place % session.share.clients.count
                send(operation, by: client) { [self] answer, now in
                    guard case .answered = answer else { return done(nil) }
                    done(StakeReceipt(client: client, time: now, node: answeringNode))
                }
            }
        }
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type,
            source.outlastsConnections(promise)
        else { return nil }

        // A rival that waits through a fault would cost the clients of a built-in system their connections.
        let mayHaveSplitBrain = plan.isFromFile && (plan.nodes > 1 || plan.cutsClients)
        let hasRealReplicas = plan.workload.keyPrefix != nil && plan.nodes > 1
        let clients = StakedLocks.rivals(in: plan, among: session.share.clients.count)
        return StakedLocks(
            plan, lockRequests(from: source), rivals: mayHaveSplitBrain ? clients : [],
            witnesses: hasRealReplicas ? clients : [])
    }

    /// Nil if the service has no locks.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeLateRelease() -> LateRelease? {
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type else { return nil }
        return LateRelease(lease: session.plan.workload.leaseNanoseconds, lockRequests(from: source))
    }

    /// Nil if the service has no locks.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makePausedHolders() -> PausedHolders? {
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type else { return nil }
        return PausedHolders(session.plan) { [self] in lockRequests(from: source, lease: $0) }
    }

    /// Nil if the service has no locks.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeLockProbe() -> LockProbe? {
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type else { return nil }
        return LockProbe(lockRequests(from: source))
    }

    /// Nil if the service has no locks.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeLockCrowd() -> LockCrowd? {
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type else { return nil }
        return LockCrowd(lockRequests(from: source))
    }

    /// Nil unless the service has locks that end with their leases, or a cut may make a user's library lose one.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeAbandonedLocks(promise: any ServicePromise) -> AbandonedLocks? {
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type else { return nil }
        let plan = session.plan
        let hasLeases = source.endsWithLease(promise)
        guard hasLeases || (plan.isFromFile && plan.cutsClients) else { return nil }
        let rivals = plan.isFromFile ? Array(0..<min(plan.nodes, session.share.clients.count)) : [0]
        return AbandonedLocks(plan, rivals: rivals, hasLeases: hasLeases) { [self] in
            lockRequests(from: source, lease: $0)
        }
    }

    private func lockRequests(from source: any LockStakingSource.Type, lease: UInt64? = nil) -> StakedLock.Requests {
        var options = session.plan.workload
        options.leaseNanoseconds = lease ?? options.leaseNanoseconds
        return StakedLock.Requests(
            newLock: { [self] in
                nextLock &+= 1
                return nextLock
            },
            acquire: { [self] lock, user, client, then in
                let makeSource = { source.init(stakedLock: lock, user: $0, options: options) }
                acquire(
                    from: makeSource, user: user, client: client, onEffect: { self.leftovers.note(lock: lock) },
                    onEnd: { self.note($0, ofLock: lock, lease: options.leaseNanoseconds, sent: $1) },
                    onRelease: { self.note(release: $0, of: lock) }, then: then)
            },
            setAlarm: { [self] in session.loop.alarms.set(at: $0, $1) },
            marker: { source.marker(ofStakedLock: $0, options: options) },
            hasFailedRelease: { [self] in locksOfFailedReleases.contains($0) })
    }

    private func note(release answer: Answer, of lock: UInt16) {
        if case .answered = answer {
            locksOfFailedReleases.remove(lock)
        } else {
            locksOfFailedReleases.insert(lock)
        }
    }

    /// The reads of the keys that get one more write after faults.
    var readsBack: [Operation] {
        guard let source = ProvidedService.Source.self as? any RewritingSource.Type else { return [] }
        return source.readsBack(options: session.plan.workload).compactMap { $0 as? Operation }
    }

    /// A write of a new value to the key of one of those reads.
    func rewrite(at place: Int) -> Operation {
        let plan = session.plan
        rewrites += 1
        let source = ProvidedService.Source.self as? any RewritingSource.Type
        let write = source?.rewrite(
            at: place, serial: rewrites, users: plan.clients * plan.inFlight, options: plan.workload)
        guard let write = write as? Operation else { preconditionFailure("the source has named the reads") }
        return write
    }

    func showsRewrite(_ result: ProvidedService.Result) -> Bool {
        let source = ProvidedService.Source.self as? any RewritingSource.Type
        return source?.showsRewrite(result, users: session.plan.clients * session.plan.inFlight) == true
    }

    /// A client that no fault kills, if there is one.
    func livingClient(_ turn: Int) -> Int {
        let all = 0..<session.share.clients.count
        let spared = all.filter { client in !session.plan.faults.contains { $0.form == .client(client, .kill) } }
        return spared.isEmpty ? turn % all.count : spared[turn % spared.count]
    }

    /// - Parameters:
    ///   - onEffect: called if the lock was granted, or may have been.
    ///   - onEnd: called when the request has ended, and when its release has.
    func acquire(
        from makeSource: (_ owner: Int) -> any LockStakingSource, user: Int, client turn: Int,
        interruptsRecovery: Bool = false, onEffect: @escaping () -> Void = {},
        onEnd: @escaping (Answer, _ sent: UInt64) -> Void = { _, _ in },
        onRelease: @escaping (Answer) -> Void = { _ in },
        then: @escaping (StakedLock.Release?, UInt64) -> Void
    ) {
        let plan = session.plan
        let client = livingClient(turn)
        let owner = plan.owner(ofFurtherUser: user, client: client)
        guard var source = makeSource(owner) as? ProvidedService.Source else {
            preconditionFailure("the type is that of the service's source")
        }
        let (operation, note) = source.nextNoted()
        let sent = MonotonicClock.now()
        send(operation, by: client, interruptsRecovery: interruptsRecovery) { [self] answer, now in
            onEnd(answer, sent)
            if case .indeterminate = answer { onEffect() }
            guard let release = source.followUp(note, answer)?.operation else { return then(nil, now) }
            onEffect()
            let sendRelease: StakedLock.Release = { done in
                let sent = MonotonicClock.now()
                self.send(release, by: client) { answer, now in
                    onEnd(answer, sent)
                    onRelease(answer)
                    done(now)
                }
            }
            then(sendRelease, now)
        }
    }

    /// Gives each operation a client of its own, as long as some are neither busy nor used for other side requests.
    func send(_ operations: [Operation], avoiding busy: Set<Int>) {
        let all = Array(0..<session.share.clients.count)
        let used = busy.union(underWay.values.map(\.client))
        let clients = all.filter { !used.contains($0) } + all.filter(used.contains)
        for (operation, client) in zip(operations, clients) { send(operation, by: client) { _, _ in } }
    }

    /// Its write would take the crash that is meant for a recovery's own. A lock would expire before a release that waits.
    private func awaitsRecovery(_ operation: Operation) -> Bool {
        guard session.blackout != nil, session.plan.crashSeries?.hasIdleRecoveries == true else { return false }
        return !session.load.recorder.kinds[ProvidedService.kind(of: operation)].isFollowUp
    }

    func send(
        _ operation: Operation, by client: Int, interruptsRecovery: Bool = false,
        then: @escaping (Answer, UInt64) -> Void
    ) {
        guard !isClosed else { return }
        let now = MonotonicClock.now()
        guard session.isRunning(client: client), interruptsRecovery || !awaitsRecovery(operation) else {
            return session.loop.alarms.set(at: now + .milliseconds(20)) { _ in
                self.send(operation, by: client, then: then)
            }
        }
        nextID += 1
        underWay[nextID] = Request(client: client, operation: operation, sent: now, then: then)
        invoke(client, OperationID(nextID), operation, now)
    }
}
