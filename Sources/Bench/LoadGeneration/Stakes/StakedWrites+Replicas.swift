import Measurement
import ProtocolKit
import Records
import Workload

/// What is at stake for the replicas of an eventually consistent store.
struct ReplicaStakes<Operation> {
    /// An overwrite or a delete of a key that exists already, or a put of one that was deleted.
    struct Change {
        let stake: StakedWrite<Operation>
        /// The other kinds of change for the same key.
        let sequels: [StakedWrite<Operation>]
        let client: Int
    }

    /// Each kind of change for each node.
    struct ChangeSet {
        let changes: [Change]
        /// When their keys have had time to reach all replicas.
        let spreadTime: UInt64
    }

    /// When the writes from the load's start have had time to reach all replicas; nil without such writes.
    var spreadTime: UInt64?
    /// The changes of keys that the prologue has written.
    var firstChanges: [StakedWrite<Operation>] = []
    /// The oldest comes first.
    var reserve: [ChangeSet] = []
    var isFillingReserve = false
    /// Whether the next set's keys get their values through other nodes than those that will change them.
    var crossesNodes = false
    /// Whether a threat has come, and no recovery since.
    var isDisturbed = false
    var receipts: [StakeReceipt] = []
    /// Nil until the first fault is about to strike.
    var watch: NodeWatch?
    var hasSeenCommand = false
    /// The number of writes before the latest threat.
    var threatened = 0
    var sampler = SplitMix64(seed: 0)
    var strikes = 0
    var series = 0
    /// Only the latest threat is tested, and only the latest ticker goes on.
    var latestThreat = 0
    var latestTicker = 0
    var latestTest = 0
}

// Some replica misses the writes during a fault, and has to catch up. The load would hide one that doesn't, by
// overwriting its own keys.
extension StakedWrites {
    typealias Change = ReplicaStakes<Operation>.Change

    enum Purpose {
        /// Writes just after a fault has taken effect.
        case test
        /// Writes until the next strike.
        case tick
    }

    /// A fault may be short, and replicas may act in another way once they have noticed it.
    private static var testDelays: [UInt64] { [.milliseconds(50), .milliseconds(300)] }
    /// The pause between two old writes of a key. Replicas may order them by a coarse clock.
    static var tickNanoseconds: UInt64 { .milliseconds(20) }
    private static var leastGapNanoseconds: UInt64 { .milliseconds(100) }
    /// How many writes a tick reads back, and among how many of the latest it draws them.
    private static var readsBack: (count: Int, among: Int) { (16, 1_000) }
    /// The sets of changes, those of them that ticks leave for tests, and those that they leave for the recovery.
    private static var reserve: (most: Int, least: Int, forRecovery: Int) { (32, 8, 18) }

    /// The prologue's writes for keys that change when the load begins.
    ///
    /// A recovery may bring an earlier value back. That shows only if each replica has had that value.
    func prepareFirstChanges() -> [Stake] {
        guard probes != nil, plan.isFromFile else { return [] }
        let keys = keysToChange(by: 0)
        replicas.firstChanges = keys.map(\.change.stake)
        return keys.flatMap(\.first)
    }

    var pauseBeforeLoad: UInt64 {
        replicas.firstChanges.isEmpty ? 0 : ConvergenceTimes.spreadNanoseconds + Self.tickNanoseconds
    }

    /// A crash may cost replicas their recent writes. So a user's store also gets an old one of each kind.
    func placeAtStart(at now: UInt64, windowStart: UInt64) {
        leadUpToOutages(at: now, windowStart: windowStart)
        guard probes != nil, plan.isFromFile, replicas.spreadTime == nil else { return }
        let spread = ConvergenceTimes.spreadNanoseconds + Self.tickNanoseconds
        replicas.spreadTime = now + spread
        fillReserve()
        for chain in chainsOfOtherKinds() + replicas.firstChanges.map({ [$0] }) {
            write(chain[...], pause: Self.tickNanoseconds) { [self] _ in
                replicas.spreadTime = min(MonotonicClock.now(), now + .seconds(1)) + spread
            }
        }
    }

    /// While a fault waits for the old writes to spread, its own stakes spread too. So fresh ones end the wait.
    func stakeUntilSpread(at now: UInt64) {
        guard ticks, !plan.losesPower, !isSettled, let end = replicas.spreadTime, now < end else { return }
        let start = end - Self.leastGapNanoseconds
        if now >= start { writeThroughEachNode(for: .test) }
        setAlarm(max(start, now + Self.tickNanoseconds)) { [self] in stakeUntilSpread(at: $0) }
    }

    /// Whether writes go on between the faults. A loss of power chooses its own writes.
    private var ticks: Bool { stakesEachKind || plan.hasCommands }

    func seenCrashes(gone: Set<Int>) -> [FaultTimes.Crash] { replicas.watch?.crashes(gone: gone) ?? [] }

    func watchNodes(at now: UInt64) {
        guard let probes, ticks, replicas.watch == nil else { return }
        let operation = placed[0].read
        let read: NodeWatch.Read = { [send] client, then in
            send(operation, client) { receipt in
                then(receipt.map { .answered(by: $0.node) } ?? .failed, MonotonicClock.now())
            }
        }
        replicas.watch = NodeWatch(
            nodes: probes.count, at: now, read: read, refusals: probes.refusals, setAlarm: setAlarm)
        replicas.watch?.onLoss = { [self] in if replicas.hasSeenCommand { testFault(since: $0) } }
        replicas.watch?.onReturn = { [self] in
            replicas.isDisturbed = false
            startTicking(at: $0)
        }
    }

    func noteStrike(_ fault: Fault?, at now: UInt64) {
        replicas.strikes += 1
        guard probes != nil else { return stakeOutage(by: fault, at: now) }
        if fault == nil { replicas.hasSeenCommand = true }
        if fault?.isEnding == true { replicas.isDisturbed = false }
        let isRecovery = plan.isFromFile && fault?.isEnding == true && replicas.strikes <= plan.faults.count
        if ticks || isRecovery { startTicking(at: now) } else { replicas.latestTicker += 1 }
        switch fault {
        case let kill? where kill.killedNode != nil: replicas.latestThreat += 1
        case .pause?, .partition?, .oneWay?: testFault(since: now)
        default: break
        }
    }

    func noteDeath(at now: UInt64) { if probes != nil { testFault(since: now) } }

    /// Of faults that come together, only the last is tested. It may destroy what was written before it.
    private func testFault(since start: UInt64) {
        replicas.latestThreat += 1
        replicas.threatened = placed.count
        replicas.isDisturbed = true
        for delay in Self.testDelays {
            setAlarm(start + delay) { [self, threat = replicas.latestThreat] _ in
                guard replicas.latestThreat == threat else { return }
                replicas.latestTest += 2
                writeThroughEachNode(for: .test, test: replicas.latestTest)
                makeChanges(test: replicas.latestTest + 1)
                startWandering(for: .test)
            }
        }
    }

    /// Goes on writing until the next strike, ever more rarely.
    ///
    /// A node may drop writes while it recovers, a command may cut links at any time, and the next fault may lose
    /// what was written since this one.
    private func startTicking(at start: UInt64) {
        replicas.latestTicker += 1
        tick(since: start, ticker: replicas.latestTicker)
    }

    private func tick(since start: UInt64, ticker: Int) {
        let now = MonotonicClock.now()
        setAlarm(now + max(Self.leastGapNanoseconds, (now - start) / 10)) { [self] due in
            guard replicas.latestTicker == ticker, !isSettled else { return }
            tick(since: start, ticker: ticker)
            fillReserve()
            var isFirstAnswer = true
            writeThroughEachNode(for: .tick) { [self] in
                guard isFirstAnswer else { return }
                isFirstAnswer = false
                makeChangesOfTick(at: due)
                startWandering(for: .tick)
                readBack()
            }
        }
    }

    /// A write that is found after a crash has outlasted it, so that crash can't excuse a later loss.
    ///
    /// Several crashes may follow a write closely, so it may be read after each.
    private func readBack() {
        let places = (0..<replicas.threatened).suffix(Self.readsBack.among)
        for place in places.shuffled(using: &replicas.sampler).prefix(Self.readsBack.count) {
            // A write without a value of its own, such as a delete, shows only in the answers of all nodes.
            let clients = placed[place].marker == nil ? Array(0..<(probes?.count ?? 0)) : [place]
            for client in clients {
                send(placed[place].read, client) { [self] in if let receipt = $0 { replicas.receipts.append(receipt) } }
            }
        }
    }

    /// Each strike frees further series, so that the last faults still get some. Empty if there is none at present.
    func series(for purpose: Purpose) -> [Stake] {
        let freed = 2_000 * min(replicas.strikes, plan.faults.count) / max(1, plan.faults.count)
        guard hasSpareSeries || !plan.losesPower, replicas.series < freed + (purpose == .test ? 2_000 : 1_000) else {
            return []
        }
        replicas.series += 1
        return seriesOfBatch()
    }

    /// Neighbouring clients use neighbouring nodes.
    private func writeThroughEachNode(for purpose: Purpose, test: Int? = nil, onAnswer: @escaping () -> Void = {}) {
        for client in 0..<(probes?.count ?? 0) {
            guard let stake = series(for: purpose).first else { return }
            write([stake], by: client, test: test) { if $0 { onAnswer() } }
        }
    }

    /// A repair may copy only the keys that a replica lacks. So each node gets keys to change during later faults.
    ///
    /// It prepares one set after the other, until there are enough or the nodes don't answer.
    private func fillReserve() {
        guard let probes, plan.isFromFile, !replicas.isFillingReserve else { return }
        guard replicas.reserve.count < Self.reserve.most else { return }
        let changes = (0..<probes.count).flatMap { keysToChange(by: $0) + keysToRevive(by: $0) }
        replicas.isFillingReserve = !changes.isEmpty
        let shift = replicas.crossesNodes ? 1 : 0
        replicas.crossesNodes.toggle()
        var prepared: [Change] = []
        var open = changes.count
        for (first, change) in changes {
            write(first[...], by: change.client + shift, pause: first.count > 1 ? Self.tickNanoseconds : 0) {
                [self] isAnswered in
                if isAnswered { prepared.append(change) }
                open -= 1
                guard open == 0 else { return }
                replicas.isFillingReserve = false
                guard !prepared.isEmpty else { return }
                let spreadTime = MonotonicClock.now() + ConvergenceTimes.spreadNanoseconds
                replicas.reserve.append(.init(changes: prepared, spreadTime: spreadTime))
                fillReserve()
            }
        }
    }

    /// For each kind of change, the write that gives a new key its value.
    func keysToChange(by client: Int) -> [(first: [Stake], change: Change)] {
        kindsOfChanges.compactMap { kind in
            let own = series(for: .test)
            guard own.indices.contains(kind) else { return nil }
            let sequels = kindsOfChanges.filter { $0 != kind }.map { own[$0] }
            return ([own[0]], Change(stake: own[kind], sequels: sequels, client: client))
        }
    }

    /// A repair may let an old delete win. So each kind that takes the place of the overwrite also comes before it.
    private func keysToRevive(by client: Int) -> [(first: [Stake], change: Change)] {
        kindsOfChanges.filter { $0 > 1 }.compactMap { kind in
            let own = series(for: .test)
            guard own.indices.contains(kind) else { return nil }
            return ([own[0], own[kind]], Change(stake: own[1], sequels: [], client: client))
        }
    }

    /// Only keys from before a fault are known to all replicas when it ends. So its ticks leave the oldest alone.
    private func makeChangesOfTick(at now: UInt64) {
        let place = replicas.isDisturbed ? Self.reserve.forRecovery : 0
        guard replicas.reserve.count > max(place, Self.reserve.least), replicas.reserve[place].spreadTime < now else {
            return
        }
        makeChanges(ofSet: place)
    }

    private func makeChanges(ofSet place: Int = 0, test: Int? = nil) {
        guard replicas.reserve.indices.contains(place) else { return }
        for change in replicas.reserve.remove(at: place).changes {
            if test == nil, Bool.random(using: &replicas.sampler) {
                wander([change.stake] + change.sequels, from: change.client)
            } else {
                write([change.stake], by: change.client, test: test) { _ in }
            }
        }
    }
}
