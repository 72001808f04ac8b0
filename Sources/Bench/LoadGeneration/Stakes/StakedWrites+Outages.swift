import Measurement
import ProtocolKit
import Records

/// What is at stake for a node that misses writes, and must never show an older state afterwards.
struct OutageStakes<Operation> {
    /// Overwrites and deletes of keys from before the fault.
    var changes: [StakedWrite<Operation>] = []
    /// Only the latest fault's writes go on.
    var latest = 0
    var client = 0
    var hasLeadUp = false
}

// A node has to catch up with the writes during a fault. The load would overwrite them as soon as the node is back.
extension StakedWrites {
    /// Replicas that may lag get more than this; see ``ReplicaStakes``.
    private var stakesOutages: Bool { probes == nil && plan.nodes > 1 && plan.workload.keyPrefix != nil }

    /// Writes new keys at several distances before the first 64 faults.
    ///
    /// A node may lose its latest writes, and the one just before its fault may not have reached it.
    func leadUpToOutages(at now: UInt64) {
        guard stakesOutages, !plan.losesPower, !outage.hasLeadUp else { return }
        outage.hasLeadUp = true
        for fault in plan.faults.filter(\.threatensState).prefix(64) {
            let distance = plan.warmUpNanoseconds + fault.afterNanoseconds
            for lead in [25, 100, 400, 1_600].map(UInt64.milliseconds) where lead < distance {
                setAlarm(now + distance - lead) { [self] _ in
                    guard let stake = series(for: .tick).first else { return }
                    write([stake]) { _ in }
                }
            }
        }
    }

    /// Gives new keys the values that the fault's writes will change.
    func prepareOutage() {
        // The sync of a further write could make up for one that a loss of power is to show as missing.
        guard stakesOutages, !plan.losesPower else { return }
        outage.changes = []
        for kind in kindsOfChanges {
            let own = series(for: .test)
            guard own.indices.contains(kind) else { continue }
            write([own[0]]) { [self] in if $0 { outage.changes.append(own[kind]) } }
        }
    }

    /// - Parameter fault: nil for a user's command, which may take effect at any time.
    func stakeOutage(by fault: Fault?, at now: UInt64) {
        guard stakesOutages else { return }
        switch fault {
        case let kill? where kill.killedNode != nil: break
        case nil, .pause?, .partition?, .oneWay?: break
        case let other?:
            if other.isEnding { outage.latest += 1 }
            return
        }
        outage.latest += 1
        writeInOutage(outage.latest, since: now, isCommand: fault == nil)
    }

    /// Writes new keys until the fault ends, ever more rarely.
    private func writeInOutage(_ number: Int, since start: UInt64, isCommand: Bool) {
        let now = MonotonicClock.now()
        setAlarm(now + max(.milliseconds(100), (now - start) / 3)) { [self] _ in
            guard outage.latest == number, !isSettled, let stake = series(for: .tick).first else { return }
            writeInOutage(number, since: start, isCommand: isCommand)
            outage.client += 1
            write([stake], by: outage.client) { [self, client = outage.client] isAnswered in
                guard isAnswered, outage.latest == number else { return }
                // Further ones would disturb the next loss of power.
                if plan.losesPower { outage.latest += 1 }
                // A command may not have struck yet, so its changes come one by one.
                let due = outage.changes.prefix(isCommand ? 1 : .max)
                outage.changes.removeFirst(due.count)
                for change in due { write([change], by: client) { _ in } }
                if isCommand, outage.changes.isEmpty { prepareOutage() }
            }
        }
    }
}
