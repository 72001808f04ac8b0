import Measurement
import ProtocolKit
import Records

/// What is at stake for a node that misses writes, and must never show an older state afterwards.
struct OutageStakes<Operation> {
    /// Overwrites and deletes of keys from just before the fault.
    var changes: [StakedWrite<Operation>] = []
    /// The same for keys from long before it, and writes of keys that have only been read, the oldest first.
    var oldChanges: [StakedWrite<Operation>] = []
    /// Only the latest fault's writes go on.
    var latest = 0
    var client = 0
    /// The clients whose latest write is still under way.
    var busyClients: Set<Int> = []
    /// The answered writes since the latest strike.
    var ticks = 0
    var hasLeadUp = false
}

/// What a strike means for a node that has to keep up with the others.
enum OutageStage {
    case absence, recovery
    /// A user's command may begin or end an absence, at any time.
    case command

    /// Nil if the fault neither takes a node away nor brings one back.
    init?(after fault: Fault?) {
        switch fault {
        case nil: self = .command
        case let kill? where kill.killedNode != nil: self = .absence
        case .pause?, .partition?, .oneWay?: self = .absence
        case .restart?, .resume?, .heal?: self = .recovery
        default: return nil
        }
    }
}

// A node has to catch up with the writes during a fault. The load would overwrite them as soon as the node is back.
extension StakedWrites {
    /// Enough for two outages of several seconds. Later ones get the keys that take their place.
    private static var setsOfOldKeys: Int { 16 }

    /// Enough for one outage. A node that is cut off may keep up for a while.
    private static var setsOfReadKeys: Int { 8 }

    /// Replicas that may lag get more than this; see ``ReplicaStakes``.
    private var stakesOutages: Bool { probes == nil && plan.nodes > 1 && plan.workload.keyPrefix != nil }

    /// Writes new keys at several distances before the first 64 faults.
    ///
    /// A node may lose its latest writes, and the one just before its fault may not have reached it.
    func leadUpToOutages(at now: UInt64, windowStart: UInt64) {
        guard stakesOutages, !plan.losesPower, !outage.hasLeadUp else { return }
        outage.hasLeadUp = true
        for fault in plan.faults.filter(\.threatensState).prefix(64) {
            let distance = windowStart - min(now, windowStart) + fault.afterNanoseconds
            if plan.isFromFile {
                setAlarm(now + distance - min(distance, .milliseconds(400))) { _ in self.readOldKeys() }
            }
            for lead in [25, 100, 400, 1_600].map(UInt64.milliseconds) where lead < distance {
                setAlarm(now + distance - lead) { [self] _ in
                    guard let stake = series(for: .tick).first else { return }
                    write([stake]) { _ in }
                }
            }
        }
    }

    /// A node may keep a value, or a key's absence, in a cache that it doesn't clear when it catches up.
    private func readOldKeys() {
        let changes = outage.oldChanges.prefix(Self.setsOfReadKeys * oldKeysInSet)
        // A cache may admit a key only when it is read again.
        let reads = changes.flatMap { [$0, $0, $0] }
        // Neighbouring clients use neighbouring nodes.
        for client in 0..<plan.nodes { read(reads[...], by: client) }
    }

    /// One at a time, since the server may be slow. The latest are the surest to change while the node is away.
    private func read(_ changes: ArraySlice<Stake>, by client: Int) {
        guard !isSettled, let change = changes.last else { return }
        send(change.read, client) { [self] receipt in
            if receipt != nil { read(changes.dropLast(), by: client) }
        }
    }

    /// Each kind of change has one, and another is yet to be created.
    private var oldKeysInSet: Int { kindsOfChanges.count + 1 }

    /// For each kind of change, the write that gives a new key its value.
    private func newKeysToChange() -> [(first: Stake, change: Stake)] {
        // The sync of a further write could make up for one that a loss of power is to show as missing.
        guard stakesOutages, !plan.losesPower else { return [] }
        return keysToChange(by: 0).map { ($0.first[0], $0.change.stake) }
    }

    /// The prologue's writes for keys that change while a node is away.
    ///
    /// A node may merge the others' snapshot into its own, which has only keys of some age.
    func prepareOldChanges() -> [Stake] {
        var firstWrites: [Stake] = []
        for _ in 0..<Self.setsOfOldKeys {
            let keys = newKeysToChange()
            guard !keys.isEmpty else { break }
            firstWrites += keys.map(\.first)
            outage.oldChanges += keys.map(\.change) + series(for: .test).prefix(1)
        }
        return firstWrites
    }

    /// Gives new keys the values that the fault's writes will change.
    func prepareOutage() {
        outage.changes = []
        prepareChanges { [self] in outage.changes.append($0) }
    }

    /// A recovery may lose the newest key, and its change would hide that. So a key that stays follows each.
    private func prepareChanges(then keep: @escaping (Stake) -> Void) {
        for (first, change) in newKeysToChange() {
            write([first]) { [self] isAnswered in
                guard isAnswered else { return }
                keep(change)
                write(series(for: .tick).prefix(1)) { _ in }
            }
        }
    }

    /// - Parameter fault: nil for a user's command, which may take effect at any time.
    func stakeOutage(by fault: Fault?, at now: UInt64) {
        guard stakesOutages, let stage = OutageStage(after: fault) else { return }
        outage.latest += 1
        outage.ticks = 0
        // Those writes would disturb the next loss of power.
        if stage == .recovery, plan.losesPower { return }
        // The node may catch up from a snapshot that ends with one of those keys. A change would hide its loss.
        if stage == .recovery { outage.changes = [] }
        writeInOutage(outage.latest, stage, since: now)
    }

    /// A bank can keep only a few stakes, so they are better spent early.
    private var pace: StakePace {
        let isScarce = plan.workload.quietAccounts != nil
        return StakePace(gaps: .milliseconds(plan.losesPower ? 100 : 20)...(isScarce ? .max : .milliseconds(100)))
    }

    /// Writes new keys until the next fault starts or ends.
    private func writeInOutage(_ number: Int, _ stage: OutageStage, since start: UInt64) {
        let now = MonotonicClock.now()
        let elapsed = now - min(now, start)
        guard stage != .recovery || elapsed < StakePace.recoveryNanoseconds else { return }
        setAlarm(now + pace.gap(after: elapsed)) { [self] _ in
            guard outage.latest == number, !isSettled else { return }
            writeInOutage(number, stage, since: start)
            guard let client = nextIdleClient(), let stake = series(for: .tick).first else { return }
            outage.busyClients.insert(client)
            write([stake], by: client) { [self] isAnswered in
                outage.busyClients.remove(client)
                guard isAnswered, outage.latest == number else { return }
                // Further ones would disturb the next loss of power.
                if plan.losesPower { outage.latest += 1 }
                outage.ticks += 1
                makeChanges(in: stage, by: client)
                if stage != .recovery { changeOldKeys(by: client) }
            }
        }
    }

    private func nextIdleClient() -> Int? {
        let count = max(1, plan.clients / plan.generators)
        let turns = (1...count).lazy.map { [last = outage.client] in (last + $0) % count }
        guard let client = turns.first(where: { !outage.busyClients.contains($0) }) else { return nil }
        outage.client = client
        return client
    }

    /// An absence may be brief, so it begins with each kind of change. Further ones come with every third write,
    /// and after a command one by one, since it may not have struck yet.
    private func makeChanges(in stage: OutageStage, by client: Int) {
        let isFirst = stage == .absence && outage.ticks == 1
        guard isFirst || outage.ticks % 3 == 0 else { return }
        let due = outage.changes.prefix(stage == .command ? 1 : .max)
        outage.changes.removeFirst(due.count)
        for change in due { write([change], by: client) { _ in } }
        if outage.changes.isEmpty { prepareOutage() }
    }

    /// Old keys are scarce, so they change with the first write, the second, the fourth, and so on.
    private func changeOldKeys(by client: Int) {
        guard outage.ticks.nonzeroBitCount == 1 else { return }
        let due = outage.oldChanges.prefix(oldKeysInSet)
        outage.oldChanges.removeFirst(due.count)
        for change in due { write([change], by: client) { _ in } }
        prepareChanges { [self] in outage.oldChanges.append($0) }
    }
}
