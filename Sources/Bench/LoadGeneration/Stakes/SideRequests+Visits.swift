import Measurement
import ProtocolKit
import Records

/// What a loss of power may have left stuck, since the latest test of a recovery.
struct Leftovers {
    private static let mostWrites = 1_000
    private static let mostLocks = 128
    private static let mostAnswered = 256

    private let options: WorkloadOptions
    private(set) var writes: [any RenewableOperation] = []
    /// The staked locks that may have been granted.
    private(set) var locks: [UInt16] = []

    /// The users' writes that were answered last.
    private(set) var answered: [any RenewableOperation] = []

    init(options: WorkloadOptions) { self.options = options }

    /// The first ones after a loss were under way in it. Later ones have only met servers that were down.
    mutating func note(unanswered operation: Any?) {
        guard writes.count < Self.mostWrites, let write = operation as? any RenewableOperation else { return }
        if write.renewal(serial: 0, users: 0, options: options) != nil { writes.append(write) }
    }

    mutating func note(answered operation: Any?) {
        guard let write = operation as? any RenewableOperation, !write.readsBeforeRenewal.isEmpty else { return }
        if answered.count == 2 * Self.mostAnswered { answered.removeFirst(Self.mostAnswered) }
        answered.append(write)
    }

    /// Makes room for the writes of a loss that is about to come.
    mutating func expectLoss() { writes = writes.suffix(Self.mostWrites / 2) }

    mutating func note(lock: UInt16) {
        guard !locks.contains(lock) else { return }
        locks = locks.suffix(Self.mostLocks - 1) + [lock]
    }
}

extension SideRequests {
    private static var mostLoadLocks: Int { 1_000 }

    /// Takes and releases each of the load's first locks. Nil if the service has no locks.
    func makeLockVisits() -> Visits? { makeVisits(toStakedLocks: [], andLoadLocks: true) }

    /// The visits that test a recovery, in their order.
    ///
    /// - Parameter isWide: whether they reach the load's first keys or locks too, besides the leftovers.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeRecoveryVisits(isWide: Bool) -> [Visits] {
        let taken = leftovers
        leftovers = Leftovers(options: session.plan.workload)
        guard let type = Operation.self as? any RenewableOperation.Type else {
            // The client of a product may keep a lock in doubt alive.
            guard session.plan.isUsersOwn else { return [] }
            return [makeVisits(toStakedLocks: taken.locks, andLoadLocks: isWide)].compactMap(\.self)
        }
        var writes = taken.writes
        if isWide { writes += type.writesToFirstKeys(options: session.plan.workload) }
        let reads = writes.flatMap { $0.readsBeforeRenewal.compactMap { $0 as? Operation } }
        return [
            makeVisits(count: reads.count, of: type) { reads[$0] },
            makeVisits(count: writes.count, of: type) { [self] in renewal(of: writes[$0]) },
        ]
    }

    /// Reads the keys of the latest answered writes, the newest first. Nil if no write can hide the loss of another.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    func makeVisitsToLatestWrites() -> Visits? {
        let reads = leftovers.answered.reversed().flatMap { $0.readsBeforeRenewal.compactMap { $0 as? Operation } }
        guard let type = Operation.self as? any RenewableOperation.Type, !reads.isEmpty else { return nil }
        return makeVisits(count: reads.count, of: type) { reads[$0] }
    }

    /// Each attempt is a new write.
    func renewal(of write: any RenewableOperation) -> Operation {
        let plan = session.plan
        renewals += 1
        let renewal = write.renewal(serial: renewals, users: plan.clients * plan.inFlight, options: plan.workload)
        guard let renewal = renewal as? Operation else { preconditionFailure("leftovers are writes") }
        return renewal
    }

    private func makeVisits(count: Int, of type: any RenewableOperation.Type, _ make: @escaping (Int) -> Operation)
        -> Visits
    {
        Visits(count: count, .ofKeys(in: session.plan), setAlarm: setAlarm) { [self] place, _, turn, then in
            send(make(place), by: livingClient(turn)) { answer, now in
                guard case .answered(let result) = answer else { return then(false, now) }
                then(!ProvidedService.isAborted(result) || type.showsService(result), now)
            }
        }
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    private func makeVisits(toStakedLocks staked: [UInt16], andLoadLocks hasLoadLocks: Bool) -> Visits? {
        guard let source = ProvidedService.Source.self as? any LockStakingSource.Type else { return nil }
        let options = session.plan.workload
        let count = staked.count + (hasLoadLocks ? min(options.keyCount, Self.mostLoadLocks) : 0)
        return Visits(count: count, .ofLocks(in: session.plan), setAlarm: setAlarm) { [self] place, user, turn, then in
            let makeSource = { (owner: Int) in
                place < staked.count
                    ? source.init(stakedLock: staked[place], user: owner, options: options)
                    : source.init(loadLock: place - staked.count, user: owner, options: options)
            }
            acquire(from: makeSource, user: StakedLock.users + user, client: turn) { release, now in
                guard let release else { return then(false, now) }
                release { then(true, $0) }
            }
        }
    }

    private func setAlarm(_ due: UInt64, _ ring: @escaping (UInt64) -> Void) { session.loop.alarms.set(at: due, ring) }
}
