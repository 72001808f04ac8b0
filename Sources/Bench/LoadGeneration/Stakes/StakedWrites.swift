import Measurement
import ProtocolKit
import Records

/// Writes a key before the load, and another just before each fault. The final reads show whether they were kept.
final class StakedWrites<Operation>: Stakes {
    typealias Stake = StakedWrite<Operation>
    /// Sends an operation with the client that a script's operation at this place has. Only an answer has a receipt.
    typealias Send = (Operation, _ place: Int, _ then: @escaping (StakeReceipt?) -> Void) -> Void

    /// The nodes of a store whose replicas may lag.
    struct Probes {
        var count: Int
        var refusals: NodeWatch.Refusals
    }

    private static var most: Int { 256 }
    /// The further series of all blackouts. The sources have values for 10,000 series.
    private static var mostOfBlackouts: Int { 8_000 }
    private static var mostEarly: Int { 1_000 }
    private static var mostEarlyReads: Int { 64 }
    private static var mostFailures: Int { 16 }

    /// The writes so far. The prologue makes the first ones.
    private(set) var placed: [Stake]
    /// Gives a write of each kind. The first is that of a new key.
    private let series: (_ number: Int) -> [Stake]
    private var seriesCount = 1
    private var seriesOfBlackouts = 0
    private var earlySeries = 0
    /// When the next early write may go out; `.max` while one is under way.
    private var earlyTime: UInt64 = 0
    /// The rest of each series that a ``Blackout`` has begun, the newest first: for this turn, and for the next.
    private var due: [ArraySlice<Stake>] = []
    private var later: [ArraySlice<Stake>] = []
    private var batches = StakedBatches<Operation>()
    /// The failed writes of the present blackout.
    private var failures = 0
    /// The number of its latest write, unless that has been answered.
    private var unanswered: Int?
    let send: Send
    let plan: PlannedTrial
    private let waitNanoseconds: UInt64
    /// The time until which the next fault waits for the latest write; 0 once that has ended.
    private var deadline: UInt64 = 0
    private var latest: UInt64 = 0
    var replicas = ReplicaStakes<Operation>()
    var outage = OutageStakes<Operation>()
    let probes: Probes?
    let setAlarm: NodeWatch.SetAlarm
    /// Whether a fault gets a write of each kind. A user's recovery may replay only some. A blackout has its own.
    let stakesEachKind: Bool
    let servesBlackouts: Bool
    private(set) var isSettled = false

    /// Nil if the load has no such writes.
    init?<Source: WriteStakingSource>(
        of source: Source.Type, _ plan: PlannedTrial, probes: Probes?, setAlarm: @escaping NodeWatch.SetAlarm,
        send: @escaping Send
    ) {
        let extras = plan.extraWrites ?? []
        series = { source.stakedWrites($0, options: plan.workload, with: extras).compactMap { $0 as? Stake } }
        guard let first = series(0).first else { return nil }
        placed = source.stakesBeforeLoad ? [first] : []
        self.probes = probes
        self.setAlarm = setAlarm
        stakesEachKind = plan.isFromFile && !plan.losesPower
        servesBlackouts = source.stakesResembleLoad
        self.send = send
        self.plan = plan
        waitNanoseconds = .milliseconds(20) + 4 * plan.paceOfSurroundings.nanoseconds
        let firstWrites = prepareFirstChanges() + prepareOldChanges()
        placed += firstWrites
    }

    private var hasRoom: Bool { seriesCount - seriesOfBlackouts - earlySeries < Self.most }

    /// Whether at least half of the further series are left.
    var hasSpareSeries: Bool { 2 * seriesOfBlackouts < Self.mostOfBlackouts }

    /// The places in a series of the writes that change the key of its first.
    var kindsOfChanges: [Int] { series(0).enumerated().filter { $1.precursor == 0 }.map(\.offset) }

    private func nextSeries() -> [Stake] {
        seriesCount += 1
        return series(seriesCount - 1)
    }

    func place(before fault: Int, at now: UInt64) {
        watchNodes(at: now)
        // A later write of the series would hide the loss of an earlier one.
        due = []
        later = []
        batches = StakedBatches()
        failures = 0
        unanswered = nil
        // Faults that strike together share a write.
        guard now > latest + 5 * waitNanoseconds, hasRoom, let next = nextSeries().first else {
            return
        }
        // After the first fault the servers may be down, and waiting would prolong that.
        deadline = now + waitNanoseconds + (latest == 0 ? .milliseconds(230) : 0)
        latest = now
        if stakesEachKind { startWandering(for: .test) }
        prepareOutage()
        stakeUntilSpread(at: now)
        let chains = [[next]] + (stakesEachKind ? chainsOfOtherKinds() : [])
        var open = chains.count
        for chain in chains {
            write(chain[...]) { [self] _ in
                open -= 1
                if open == 0, latest == now { deadline = 0 }
            }
        }
    }

    /// For each kind but the first, a write with a key of its own, after the one that gives that key its state.
    ///
    /// A kind that takes the place of the second is also followed by it, as a delete is by a put.
    func chainsOfOtherKinds() -> [[Stake]] {
        let orders = series(seriesCount).enumerated().dropFirst().flatMap { kind, write -> [[Int]] in
            guard let precursor = write.precursor else { return [[kind]] }
            return [[precursor, kind]] + (precursor == 0 && kind > 1 ? [[0, kind, 1]] : [])
        }
        return orders.map { order in
            let own = seriesOfBatch()
            return order.allSatisfy(own.indices.contains) ? order.map { own[$0] } : []
        }
    }

    /// Sends each write when the one before has been answered. `done` learns whether all were.
    ///
    /// - Parameters:
    ///   - pause: the time after each.
    ///   - test: see ``StakeReceipt/test``.
    func write(
        _ chain: ArraySlice<Stake>, by client: Int? = nil, pause: UInt64 = 0, test: Int? = nil,
        then done: @escaping (Bool) -> Void
    ) {
        guard !isSettled, let next = chain.first else { return done(!isSettled) }
        placed.append(next)
        let client = client ?? placed.count - 1
        send(next.write, client) { [self] receipt in
            guard var receipt else { return done(false) }
            receipt.test = test
            if probes != nil { replicas.receipts.append(receipt) }
            let goOn = { [self] in write(chain.dropFirst(), by: client, pause: pause, test: test, then: done) }
            guard pause > 0 else { return goOn() }
            setAlarm(MonotonicClock.now() + pause) { _ in goOn() }
        }
    }

    func placeEarly(at now: UInt64) {
        guard now >= earlyTime, !isSettled, earlySeries < Self.mostEarly, let next = nextSeries().first else { return }
        earlySeries += 1
        earlyTime = .max
        placed.append(next)
        // They have to last until the last fault, which may come late.
        let span = plan.warmUpNanoseconds + (plan.faults.last?.afterNanoseconds ?? 0)
        let gap = max(.milliseconds(20), 2 * span / UInt64(Self.mostEarly))
        send(next.write, earlySeries) { [self] _ in earlyTime = now + gap }
    }

    /// Later blackouts get fewer writes, so that the series last for many.
    var blackoutWrites: BlackoutWrites? {
        var writes = BlackoutWrites(kinds: series(seriesCount).map { $0.kind })
        writes.hasRivals = true
        writes.hasWitnesses = true
        let fewTurns = 16
        guard !writes.kinds.isEmpty, seriesOfBlackouts + 2 * fewTurns <= Self.mostOfBlackouts else { return nil }
        // The first losses test batches. Wide ones would leave too few series for the rest.
        if 8 * seriesOfBlackouts > Self.mostOfBlackouts { writes.widest = 32 }
        if 2 * seriesOfBlackouts > Self.mostOfBlackouts {
            writes.most = fewTurns * writes.kinds.count
            writes.widest = 2
        }
        return writes
    }

    func placeMore(_ role: BlackoutRole, then done: @escaping (BlackoutOutcome) -> Void) -> Int? {
        switch role {
        case .alone: return advanceSeries(then: done)
        case .leading: sendInBatch(batches.lead(seriesOfBatch()), by: failures, then: done)
        case .rival:
            let writes = [batches.rival()] + batches.pair(of: seriesOfBatch())
            for (write, client) in zip(writes, plan.clients(beside: failures, count: role.count)) {
                sendInBatch(write, by: client, then: done)
            }
        case .overlapping(let count):
            for client in plan.clients(beside: failures, count: count) {
                sendInBatch(batches.next(by: client, drawing: seriesOfBatch), by: client, then: done)
            }
        }
        return 0
    }

    func seriesOfBatch() -> [Stake] {
        guard seriesOfBlackouts < Self.mostOfBlackouts else { return [] }
        seriesOfBlackouts += 1
        return nextSeries()
    }

    private func sendInBatch(
        _ write: StakedBatches<Operation>.Write?, by client: Int, then done: @escaping (BlackoutOutcome) -> Void
    ) {
        guard !isSettled, let write else { return done(.impossible) }
        placed.append(write.stake)
        send(write.stake.write, client) { [self] receipt in
            guard receipt != nil else { return done(.prepared) }
            if let read = write.noteAnswer() { send(read, client) { _ in } }
            done(.written(marker: write.isNewPut ? write.stake.marker : nil))
        }
    }

    /// Each turn begins a series, and takes the older ones a step further. So the latest write of each kind is always
    /// the last one of its key, and no other write hides its loss.
    private func advanceSeries(then done: @escaping (BlackoutOutcome) -> Void) -> Int {
        if unanswered != nil { failures += 1 }
        if due.isEmpty, seriesOfBlackouts < Self.mostOfBlackouts {
            due = [nextSeries()[...]] + later
            later = []
            seriesOfBlackouts += 1
        }
        guard !isSettled, failures < Self.mostFailures, let rest = due.first, let next = rest.first else {
            done(.impossible)
            return 0
        }
        due.removeFirst()
        placed.append(next)
        let number = placed.count
        unanswered = number
        // A client that gets answers makes the next write too.
        send(next.write, failures) { [self] receipt in
            // After a failure, the later writes of the series might change nothing.
            guard receipt != nil, unanswered == number else { return done(.prepared) }
            unanswered = nil
            if rest.count > 1 { later.append(rest.dropFirst()) }
            done(.written(marker: next.marker))
        }
        return rest.startIndex
    }

    /// The next write of each series. None becomes durable, so none hides the loss of an earlier one.
    func takeExposedWrites() -> [(write: Any, witnesses: [Any])] {
        let next = isSettled ? [] : (due + later).compactMap(\.first)
        due = []
        later = []
        placed += next
        return next.map { ($0.write, [$0.read, $0.contender].compactMap { $0 }) }
    }

    /// A write that one recovery has lost may come back with the next, so the latest keys are read now.
    func testEarlier(at now: UInt64, then done: @escaping () -> Void) {
        let latest = placed.suffix(Self.mostEarlyReads)
        var open = latest.count
        for (place, stake) in latest.enumerated() {
            send(stake.read, place) { _ in
                open -= 1
                if open == 0 { done() }
            }
        }
    }

    func isPlacing(at now: UInt64) -> Bool { now < max(deadline, replicas.spreadTime ?? 0) }

    func noteRestart() {}

    func noteCommand(at now: UInt64) {}

    func rest() {
        outage.latest += 1
        replicas.latestTicker += 1
    }

    func settle(at now: UInt64, then done: @escaping () -> Void) {
        isSettled = true
        replicas.watch?.stop()
        done()
    }

    var receipts: [StakeReceipt] { replicas.receipts }
    var heldAcross: Set<Int>? { nil }
    var hasLapsed: Bool { false }
}
