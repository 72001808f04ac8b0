import ProtocolKit

/// The evidence that a block needs for the verdict `correct`, besides a history without a violation.
struct Evidence {
    private let block: Observations
    private let record: TrialRecord

    /// - Parameter record: the facts of the block.
    init(_ block: Observations, _ record: TrialRecord) {
        self.block = block
        self.record = record
    }

    /// The first piece of evidence that is missing; nil if all are there.
    var gap: String? {
        guard block.history != nil else { return "the history wasn't checked" }
        guard record.plan.subject.hasConnections else { return nil }
        guard let load = block.load else { return "the load gave no report" }
        guard let servers = block.servers else { return "the servers weren't examined" }
        let gaps = [
            doubt(aboutMalformedAnswers: load.malformedAnswers), stoppedNode, unreadWrites(load), blindSpot, lostNode,
            uncheckedFaults, missedFault, failedQuietRepeat, failedLoss(load), idlePowerLoss(load, servers),
            unansweredKind(load), longLease(load), unfreedLock(load), lostService, endlessLease(load),
            unstakedFault(load),
            unstakedLoss(load), load.divergence, unreadReplica(load, servers), stuckKey(load), shortLease(load),
            untestedLeases(load), missingRivals(load, servers),
            unrepeatedDrill, unstakedAccounts,
        ]
        return gaps.compactMap(\.self).first
    }

    /// Says which service didn't come back although all nodes were to run; nil if all did.
    var standstill: String? {
        guard let load = block.load, !load.isShortOfNodes, !block.faults.isEmpty else { return nil }
        let lacksReads = load.finalReads == .unanswered && block.needsFinalReads
        return block.servers?.absence ?? lostService ?? lostLaterService(load) ?? endlessLease(load) ?? stuckKey(load)
            ?? (lacksReads ? "reads after the faults stayed unanswered" : nil)
    }

    /// The first missing piece that better aimed faults wouldn't give.
    var gapOfSystem: String? {
        guard let load = block.load, block.servers != nil else { return gap }
        return doubt(aboutMalformedAnswers: load.malformedAnswers) ?? blindSpot ?? load.divergence
    }

    /// The first missing piece that neither better aimed faults nor more time would give.
    var signOfDefect: String? {
        guard let load = block.load else { return gap }
        return gapOfSystem ?? lostNode ?? block.servers?.absence ?? unreadWrites(load) ?? endlessLease(load)
            ?? stuckKey(load)
    }

    private var blindSpot: String? { block.servers?.blindSpots.first { $0 != block.servers?.idlePowerLoss } }

    /// A server that is down has no state to compare.
    private func unreadReplica(_ load: LoadObservation, _ servers: ServerObservation) -> String? {
        guard load.unreadNodes.count > servers.losses.count else { return nil }
        let names = record.plan.connect.enumerated().filter { load.unreadNodes.contains($0.offset) }.map(\.element)
        return "\(names.listed()) answered no read after the load, so the replicas weren't compared; "
            + "to test only the others, leave \(names.count == 1 ? "it" : "them") out of --connect"
    }

    private func stuckKey(_ load: LoadObservation) -> String? {
        guard load.lacksRewrites else { return nil }
        let isLock = record.plan.family == .locks
        return isLock ? "a lock was never granted again after the faults" : "some keys took no write after the faults"
    }

    private func endlessLease(_ load: LoadObservation) -> String? {
        guard let tally = load.abandonedLocks, tally.hasHeldLock else { return nil }
        guard tally.refused > 0 else { return "not even free locks were granted when the end of leases was tested" }
        let time = DurationText.write(record.plan.patienceWithAbandonedLocks)
        guard tally.refusedUnreleased < tally.refused else {
            guard tally.hasLeases else {
                return "a release failed or a grant's reply was lost, and that lock was still held \(time) later; "
                    + "only a release can free it"
            }
            return "a release failed or a grant's reply was lost, and that lock was still held \(time) after its "
                + "lease; the library's renewals or its session may keep it"
        }
        let cause =
            record.plan.hasBusyHolders || tally.refusedStruck > 0
            ? "a fault cut a request for a lock short" : "a client was killed within a request for a lock"
        let finding =
            tally.refusedHalfDone + tally.refusedStruck == tally.refused
            ? "\(cause), and that lock was still held \(time) after its lease"
            : "after the faults, a lock that its holder never released was still held \(time) after its lease"
        if let failure = load.failureOfHolders {
            return finding + "; its library kept running and may have renewed it, since \(failure)"
        }
        let mayHaveNone = tally.freed == 0 && record.plan.isFromFile
        return finding
            + (mayHaveNone ? "; if no lock is meant to end with its lease, add 'leases: false' to the file" : "")
    }

    private func untestedLeases(_ load: LoadObservation) -> String? {
        guard let tally = load.abandonedLocks, tally.hasLeases else { return nil }
        let early = record.plan.hasBusyHolders ? tally.halfDone : tally.early
        guard early > 0 else { return "no lock was granted before the faults to test that its lease ends" }
        guard !record.plan.hasBusyHolders else { return nil }
        guard tally.late > 0 else { return "no lock was granted after the faults to test that its lease ends" }
        return tally.contested > 0 ? nil : "no lock that was taken over after its lease was ever granted again"
    }

    /// The servers were never struck, so a lock's lasting holder explains the outage.
    private func unfreedLock(_ load: LoadObservation) -> String? {
        guard load.lacksRewrites, !record.plan.faults.isEmpty, record.plan.faults.allSatisfy(\.namesHolder) else {
            return nil
        }
        let lease = Quantity.describe(nanoseconds: record.plan.workload.leaseNanoseconds)
        return "a lock was never granted again after its holder was struck, although its lease was \(lease)"
    }

    private func idlePowerLoss(_ load: LoadObservation, _ servers: ServerObservation) -> String? {
        guard let reason = servers.idlePowerLoss else { return nil }
        let hasRestart = record.plan.faults.contains { $0.form?.isRestart == true }
        // Its advice to add faults would hide a service that hasn't come back.
        guard load.isShortOfNodes, !hasRestart else { return lostService ?? stuckKey(load) ?? reason }
        return "no node restarted after the loss of power, so no lost write could show; add 'for 1s' to the fault"
    }

    private var failedQuietRepeat: String? {
        let repetition =
            record.plan.isDrill ? "in the repeat of the drill" : "when the faults were repeated on fresh nodes"
        return block.quietRepeat?.gap.map { "\(repetition), \($0)" }
    }

    private var unrepeatedDrill: String? {
        guard record.plan.lacksQuietDrill, block.history?.fencing != nil else { return nil }
        return
            "held locks can hide a lost fencing counter; --repeat-drill CHECK runs your commands again with none held"
    }

    private var unstakedAccounts: String? {
        guard record.plan.workload.quietAccounts?.isEmpty == true else { return nil }
        return "a load on so few accounts can hide a replica's loss; raise --key-count"
    }

    /// The further losses count as evidence only if each has struck, and service has come back.
    private func failedLoss(_ load: LoadObservation) -> String? {
        if let missed = block.furtherLosses.joined().first(where: { $0.happenedAfterNanoseconds == nil }) {
            return "'\(missed.fault)' missed after the window: \(missed.failure ?? "it had no effect")"
        }
        return lostLaterService(load)
    }

    private func lostLaterService(_ load: LoadObservation) -> String? {
        load.lacksLaterService ? "service didn't come back in full after a loss of power" : nil
    }

    private func unstakedLoss(_ load: LoadObservation) -> String? {
        guard let held = load.heldAcross else { return nil }
        var first = record.faults.count
        for (place, loss) in block.furtherLosses.enumerated() {
            guard block.unstakedLosses.contains(place) || !held.isDisjoint(with: first..<first + loss.count) else {
                return
                    "no lock was held across one of the further losses of power and asked for afterwards; try a longer --lease"
            }
            first += loss.count
        }
        return nil
    }

    /// A node that is down may have been a second writer.
    private func missingRivals(_ load: LoadObservation, _ servers: ServerObservation) -> String? {
        let nodes = record.plan.connect.isEmpty ? record.plan.nodes : record.plan.connect.count
        let down = load.deadNodes + servers.absences.count + servers.losses.count
        guard load.hasLoneWriter, down >= max(1, nodes - 1) else { return nil }
        return "races between nodes weren't tested, because only one was up after the load; restart the others"
    }

    /// An interruption ends the checks after the load too.
    private var uncheckedFaults: String? {
        guard record.isInterrupted, !record.plan.faults.isEmpty else { return nil }
        return "the trial was interrupted before the effect of its faults had been checked"
    }

    private var missedFault: String? {
        // An interruption explains the faults that were still to come, and nothing else.
        guard !record.isInterrupted else { return block.missedSurroundings }
        if let missed = record.faults.first(where: { $0.happenedAfterNanoseconds == nil }) {
            return "'\(missed.fault)' missed: \(missed.failure ?? "it had no effect")"
        }
        guard record.faults.count == record.plan.faults.count else { return "not every planned fault was seen" }
        return block.missedSurroundings
    }

    /// A node of a user's own program that ends by itself shows a defect, which the history may lack.
    private var lostNode: String? {
        guard record.plan.isUsersOwn else { return nil }
        return record.incidents?.first { $0.end != nil }.map { "node \($0.node) ended without a fault" }
    }

    private var stoppedNode: String? {
        guard record.plan.hasCommands, record.plan.subject.startsNodes else { return nil }
        guard record.plan.isUsersOwn, let node = record.incidents?.first(where: { $0.end != nil })?.node else {
            return nil
        }
        let name = record.plan.faults.contains(where: \.isAimedAtLeader) ? FaultResolver.formerLeader : "\(node)"
        return "node \(node) ended and stayed down; if your command has stopped it, add a later fault 'restart \(name)'"
    }

    private var lostService: String? {
        guard !record.isInterrupted, let kind = block.awaitedKinds.first,
            let last = record.faults.last(where: { $0.failure == nil })
        else {
            return nil
        }
        let service = ServiceAfterFaults(block, record)
        if service?.unservedKinds.contains(kind) == true {
            return "no \(kind) succeeded after '\(last.fault)'" + adviceOnLastFault
        }
        if service?.hasLastingFailures == true, record.partialOutage != nil {
            return "some operations kept failing after '\(last.fault)'"
        }
        return "the service of \(kind) didn't come back after '\(last.fault)'" + adviceOnLastFault
    }

    private var adviceOnLastFault: String {
        let advice = "; add 'for 1s' to that fault, so that "
        if record.plan.faults.last?.awaitsHolder == true {
            let lease = DurationText.write(record.plan.workload.leaseNanoseconds)
            return "; that holder's lock may have outlasted its lease of \(lease)"
        }
        if record.plan.faults.last?.cutsPower == true { return advice + "power returns" }
        return block.load?.deadNodes == record.plan.nodes ? advice + "the nodes restart" : ""
    }

    /// A server that forgets its locks shows that only if one is held when the fault strikes.
    private func unstakedFault(_ load: LoadObservation) -> String? {
        // Without service no lock can be asked for, and the trial is invalid.
        guard let held = load.heldAcross, !TrialValidity.hasErrors(record) else { return nil }
        let faults = zip(record.plan.faults, record.faults).enumerated()
        for (number, (planned, fault)) in faults
        where (held.isEmpty ? planned.threatensState : planned.needsStake) && !held.contains(number) {
            guard !held.isEmpty, wasDown(before: fault.afterNanoseconds) else {
                return "no lock was held across '\(fault.fault)' and asked for afterwards"
                    + (planned.cutsPower ? "; try a longer --lease" : "")
            }
        }
        return nil
    }

    /// A lease that a kill has orphaned also looks like service that doesn't come back, so this reason comes first.
    private func longLease(_ load: LoadObservation) -> String? {
        guard load.heldAcross == [], record.plan.testsWholeLease else { return nil }
        guard record.plan.workload.leaseNanoseconds > PlannedTrial.longestLeaseWait else { return nil }
        let longest = DurationText.write(PlannedTrial.longestLeaseWait)
        return "no lease was waited out after the restart; use a --lease of at most \(longest)"
    }

    /// The servers have no lock to remember if every lease ends while they are down.
    private func shortLease(_ load: LoadObservation) -> String? {
        guard load.isForeign, load.heldAcross != nil else { return nil }
        let advice = "use a longer --lease"
        // A node that has kept running still knows the locks.
        let mayForget = record.plan.hasCommands || longestBlackout > 0
        if record.plan.isFromFile, load.hasLapsedStakes, mayForget {
            return "the lease ended during the outage; \(advice)"
        }
        // A server needs some time to start.
        guard longestBlackout >= record.plan.workload.leaseNanoseconds / 10 * 9 else { return nil }
        return "the lease ended while \(record.plan.nodes == 1 ? "the server was" : "all servers were") down; \(advice)"
    }

    /// The longest time from the kill of the last node that ran until a restart.
    private var longestBlackout: UInt64 {
        var dead: Set<NodeID> = []
        var since: UInt64 = 0
        var longest: UInt64 = 0
        for fault in record.faults {
            if let node = fault.form?.killedNode, dead.insert(node).inserted { since = fault.afterNanoseconds }
            guard case .restart(let node)? = fault.form else { continue }
            if dead.count == record.plan.nodes {
                longest = max(longest, fault.afterNanoseconds - min(fault.afterNanoseconds, since))
            }
            dead.remove(node)
        }
        return longest
    }

    /// Whether some clients had been without service for a while at a time.
    private func wasDown(before time: UInt64) -> Bool {
        record.availability.flatMap { $0.outages ?? [] }.contains {
            $0.fromNanoseconds + OutageRecord.noteworthyNanoseconds < time && time <= $0.toNanoseconds
        }
    }

    private func unansweredKind(_ load: LoadObservation) -> String? {
        guard load.isForeign, record.arrivals.completed > 0 else { return nil }
        return record.operations.first { $0.completed == 0 && $0.errorCount > 0 }.map { "no \($0.kind) was answered" }
    }

    /// A lost write shows only if its key is read, and a server that has lost data may answer those reads with errors.
    private func unreadWrites(_ load: LoadObservation) -> String? {
        guard load.finalReads != .answered, block.needsFinalReads else { return nil }
        guard !record.isInterrupted || record.allOperations.servedShare < 1 else { return nil }
        // The interruption may have come between a further loss and its restart.
        if record.isInterrupted, !block.furtherLosses.isEmpty { return nil }
        if load.finalReads == .unanswered {
            // A restart may have been planned.
            if load.isShortOfNodes, let missedFault { return missedFault }
            return "reads after the load stayed unanswered, so acknowledged writes may be lost"
                + (load.isShortOfNodes ? "; restart the killed nodes to test that" : "")
        }
        // A service without final reads shows the effect of a restart only under load.
        guard !TrialValidity.hasErrors(record), let outage = record.finalOutageNanoseconds,
            let restart = record.faults.last(where: { $0.form?.isRestart == true && $0.failure == nil }),
            restart.afterNanoseconds + outage >= record.windowNanoseconds
        else { return nil }
        return "nothing was answered after '\(restart.fault)'; use a longer --duration"
    }
}

extension Observations {
    /// Whether the verdict needs an answer to every read after the load. It depends only on figures and faults, so a
    /// trial asks before those reads.
    package var needsFinalReads: Bool {
        guard let load, !measured.plan.subject.sharesServers else { return true }
        // Some of our algorithms block without a node, as 2PC does.
        guard load.isForeign || !load.isShortOfNodes else { return false }
        // A lost majority explains errors, as does overload of our algorithms. The trial is invalid for them.
        let mayFail = load.isShortOfNodes || (!load.isForeign && measured.plan.faults.isEmpty)
        return !(mayFail && TrialValidity.hasErrors(draft))
    }

    /// Says that links or syncs weren't as slow as planned; nil if they were.
    var missedSurroundings: String? {
        if let leak = servers?.leak, measured.plan.surroundings.hasSlowLinks { return "slow links: \(leak)" }
        return servers?.lacksSyncs == true ? "slow syncs: no node has called fsync or fdatasync" : nil
    }
}
