import Measurement
import ProtocolKit
import Records

/// What is at stake for the replicas of an eventually consistent store.
struct ReplicaStakes<Operation> {
    /// An overwrite or a delete of a key that exists already.
    struct Change {
        let stake: StakedWrite<Operation>
        let client: Int
    }

    /// When the writes from the load's start have had time to reach all replicas; nil without such writes.
    var spreadTime: UInt64?
    /// Sets with each kind of change for each node. The oldest comes first, since its keys have spread furthest.
    var reserve: [[Change]] = []
    var isFillingReserve = false
    var receipts: [WriteReceipt] = []
    /// Nil until a user's command is about to run.
    var watch: NodeWatch?
    /// How many there have been so far.
    var strikes = 0
    var threats = 0
    var tests = 0
    var series = 0
}

// Some replica misses the writes during a fault, and has to catch up. The load would hide one that doesn't, by
// overwriting its own keys.
extension StakedWrites {
    private typealias Change = ReplicaStakes<Operation>.Change

    private enum Purpose {
        /// Writes just after a fault has taken effect.
        case test
        /// Writes until the next strike.
        case tick
    }

    /// A fault may be short, and replicas may act in another way once they have noticed it.
    private static var testDelays: [UInt64] { [.milliseconds(50), .milliseconds(300)] }
    /// The pause between two old writes of a key. Replicas may order them by a coarse clock.
    private static var tickNanoseconds: UInt64 { .milliseconds(20) }
    private static var leastGapNanoseconds: UInt64 { .milliseconds(100) }
    private static var largestReserve: Int { 16 }

    /// A crash may cost replicas their recent writes. So a user's store also gets an old one of each kind.
    func placeAtStart(at now: UInt64) {
        guard probes != nil, plan.isFromFile, replicas.spreadTime == nil else { return }
        let spread = ConvergenceTimes.spreadNanoseconds + Self.tickNanoseconds
        replicas.spreadTime = now + spread
        let noteEnd = { [self] in replicas.spreadTime = min(MonotonicClock.now(), now + .seconds(1)) + spread }
        fillReserve(then: noteEnd)
        for chain in chainsOfOtherKinds() {
            write(chain[...], pause: Self.tickNanoseconds) { _ in noteEnd() }
        }
    }

    func watchNodes(at now: UInt64) {
        guard let probes, replicas.watch == nil else { return }
        let operation = placed[0].read
        let read: NodeWatch.Read = { [send] client, then in
            send(operation, client) { receipt in
                then(receipt.map { .answered(by: $0.node) } ?? .failed, MonotonicClock.now())
            }
        }
        replicas.watch = NodeWatch(nodes: probes.count, at: now, read: read, setAlarm: probes.setAlarm)
        replicas.watch?.onLoss = { [self] in testFault(since: $0) }
    }

    func noteStrike(_ fault: Fault?, at now: UInt64) {
        guard probes != nil else { return }
        replicas.strikes += 1
        // A loss of power chooses its own writes.
        if stakesEachKind || fault == nil { tick(since: now, strike: replicas.strikes) }
        switch fault {
        case let kill? where kill.killedNode != nil: replicas.threats += 1
        case .pause?, .partition?, .oneWay?: testFault(since: now)
        default: break
        }
    }

    func noteDeath(at now: UInt64) { testFault(since: now) }

    /// Of faults that come together, only the last is tested. It may destroy what was written before it.
    private func testFault(since start: UInt64) {
        replicas.threats += 1
        for delay in Self.testDelays {
            probes?.setAlarm(start + delay) { [self, threat = replicas.threats] _ in
                guard replicas.threats == threat else { return }
                replicas.tests += 2
                writeThroughEachNode(for: .test, test: replicas.tests)
                makeChanges(test: replicas.tests + 1)
            }
        }
    }

    /// Goes on writing until the next strike, ever more rarely. That fault may lose what was written since this one.
    private func tick(since start: UInt64, strike: Int) {
        let now = MonotonicClock.now()
        probes?.setAlarm(now + max(Self.leastGapNanoseconds, (now - start) / 10)) { [self] _ in
            guard replicas.strikes == strike, !isSettled else { return }
            tick(since: start, strike: strike)
            fillReserve {}
            // A command may cut links at any time, which no client notices.
            guard replicas.watch != nil else { return write(series(for: .tick).prefix(1)) { _ in } }
            var isFirstAnswer = true
            writeThroughEachNode(for: .tick) { [self] in
                if isFirstAnswer, 2 * replicas.reserve.count > Self.largestReserve { makeChanges() }
                isFirstAnswer = false
            }
        }
    }

    /// Each strike frees further series, so that the last faults still get some. Empty if there is none at present.
    private func series(for purpose: Purpose) -> [Stake] {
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
    private func fillReserve(then done: @escaping () -> Void) {
        guard let probes, plan.isFromFile, !replicas.isFillingReserve else { return }
        let tests = Self.testDelays.count * plan.faults.count(where: \.threatensState)
        let wanted = plan.hasCommands ? Self.largestReserve : min(Self.largestReserve, tests)
        guard replicas.reserve.count < wanted else { return done() }
        let changes = (0..<probes.count).flatMap(keysToChange)
        replicas.isFillingReserve = !changes.isEmpty
        var prepared: [Change] = []
        var open = changes.count
        for (first, change) in changes {
            write([first], by: change.client) { [self] isAnswered in
                if isAnswered { prepared.append(change) }
                open -= 1
                guard open == 0 else { return }
                replicas.isFillingReserve = false
                guard !prepared.isEmpty else { return }
                replicas.reserve.append(prepared)
                fillReserve(then: done)
            }
        }
    }

    /// For each kind of change, the write that gives a new key its value.
    private func keysToChange(by client: Int) -> [(first: Stake, change: Change)] {
        kindsOfChanges.compactMap { kind in
            let own = series(for: .test)
            return own.indices.contains(kind) ? (own[0], Change(stake: own[kind], client: client)) : nil
        }
    }

    private func makeChanges(test: Int? = nil) {
        guard !replicas.reserve.isEmpty else { return }
        for change in replicas.reserve.removeFirst() {
            write([change.stake], by: change.client, test: test) { _ in }
        }
    }
}
