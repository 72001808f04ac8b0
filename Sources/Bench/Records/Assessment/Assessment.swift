import ProtocolKit
import Verification

/// Derives a trial's verdict, validity, outages and warnings from the observations of its blocks.
///
/// It is a pure function, and the only place that concludes. Reports, gates and exit codes read its record.
package enum Assessment {
    /// The place of a trial among those that it shared its blocks with.
    package struct Series: Sendable {
        /// The whole trial. The plan of each block has only its part of the window.
        package var plan: PlannedTrial
        /// See ``BlockRecord``.
        package var firstTrial: Int
        package var discarded = 0
        /// Whether blocks are missing.
        package var isCutShort = false

        package init(of plan: PlannedTrial, firstTrial: Int) {
            self.plan = plan
            self.firstTrial = firstTrial
        }
    }

    /// The record of a trial that was measured in one block.
    package static func record(of block: Observations) -> TrialRecord { validated(findings(in: block)) }

    /// The record of a trial that was measured in several blocks; nil without any.
    package static func record(of blocks: [Observations], in series: Series) -> TrialRecord? {
        var sum = TrialBlocks()
        for (block, previous) in zip(blocks, [nil] + blocks) {
            sum.add(findings(in: block), throughput: block.throughput(after: previous))
        }
        var record = sum.record(in: series)
        let continued = blocks.indices.dropFirst().filter { blocks[$0 - 1].servers?.staysUp == true }
        if !continued.isEmpty { record?.blocks?.continued = continued }
        return record.map(validated)
    }

    /// Adds the marks that follow from the figures of the whole trial.
    private static func validated(_ findings: TrialRecord) -> TrialRecord {
        var record = findings
        TrialValidity.judgeBuild(&record)
        TrialValidity.judge(&record)
        return record
    }

    /// The conclusions that one block allows by itself.
    static func findings(in block: Observations) -> TrialRecord {
        var record = facts(in: block)
        let servers = block.servers ?? ServerObservation()
        record.validity = marks(in: block)
        let gap = Evidence(block, record).gap
        if let service = ServiceAfterFaults(block, record) {
            if let load = block.load, !load.servedInOvertime.isEmpty, block.awaitedKinds.isEmpty {
                noteLate(service, in: &record, load)
            } else if let failure = service.failure, !record.isInterrupted, !TrialValidity.hasErrors(record),
                !(record.plan.followsEvents && service.isBackInDrain)
            {
                // If no kind was served, `TrialValidity` has more exact advice.
                record.validity.refuse(.errors, failure)
            }
            record.availability = service.availability
        }
        if record.verdict.isViolated { explainViolations(in: &record, by: servers) }
        excuseRemovedData(in: &record, servers)
        if block.load?.isShortOfNodes == true { adviseRestart(in: &record) }
        if let gap { record.withdrawProof(gap) }
        if record.verdicts.isEmpty {
            // The other blocks' verdicts must not stand for this one.
            record.verdicts = [JudgedProperty(property: "unjudged", verdict: record.verdict, basis: "nothing")]
        }
        if let note = note(onUnsyncedDataIn: record) { record.warnings.append(note) }
        if let note = note(onCalmBankIn: record) { record.warnings.append(note) }
        record.warnings = record.warnings.uniqued()
        return record
    }

    /// The reports of all parts in one record.
    static func facts(in block: Observations) -> TrialRecord {
        var record = block.draft
        guard let servers = block.servers else { return record }
        record.subjectVersion = servers.version ?? record.subjectVersion
        record.serverSettings = servers.settings
        record.costs = servers.costs
        record.setExtras(servers.extras)
        if let hasReplicas = servers.hasAsynchronousReplicas { record.note(asynchronousReplicas: hasReplicas) }
        if !servers.incidents.isEmpty { record.incidents = (record.incidents ?? []) + servers.incidents }
        if !servers.absences.isEmpty { record.disruptions?.absences = servers.absences }
        if !servers.losses.isEmpty { record.disruptions?.losses = servers.losses }
        record.generatorCost.processorNanoseconds? += servers.adapterNanoseconds
        record.generator.adapterLimit = servers.adapterLimit
        record.verdicts += servers.verdicts
        record.placeViolations(windowStart: block.windowStart)
        record.warnings = servers.notes + servers.notesOnFigures + record.warnings
        for place in record.faults.indices where record.faults[place].form?.isCut == true {
            record.faults[place].failure = record.faults[place].failure ?? servers.leak
        }
        if let doubt = servers.doubtOfRoles { add(doubt, toMissedRolesIn: &record) }
        if let load = block.load { noteUnnoticedCommands(in: &record, load) }
        return record
    }

    /// A fault that has found its node has that node's number in its record.
    private static func add(_ doubt: String, toMissedRolesIn record: inout TrialRecord) {
        for (place, fault) in record.faults.enumerated() where !FaultResolver.roles(in: fault.fault).isEmpty {
            guard let failure = fault.failure, fault.form?.isEnding != true else { continue }
            record.faults[place].failure = "\(doubt), which may be why \(failure)"
        }
    }

    private static func noteLate(_ service: ServiceAfterFaults, in record: inout TrialRecord, _ load: LoadObservation) {
        guard !service.hasFailedThroughout else {
            let advice = "try fewer --clients or a longer --timeout"
            return record.validity.refuse(.errors, "\(TrialRecord.earlyFailures); \(advice)")
        }
        if service.hasLastingFailures, service.kindsInOutage.isEmpty, !record.plan.followsEvents {
            let cause =
                record.plan.family == .locks
                ? "a lock may be waiting out its lease, so try a longer --duration"
                : "they may fail without any fault too, or end later"
            let unended =
                record.endsWithCutOrPause ? "a cut or a pause never ended, so give it an end, as in 'for 3s'" : nil
            let advice = load.isShortOfNodes ? "a killed node stayed down, so add a restart" : unended ?? cause
            return record.validity.refuse(.errors, "\(TrialRecord.lastingFailures); \(advice)")
        }
        let overtime = load.overtimeNanoseconds
        let late = TrialRecord.lateService
        guard record.plan.followsEvents else {
            let seconds = (record.windowNanoseconds + overtime) / 1_000_000_000 + 3
            return record.validity.refuse(.errors, "\(late); use --duration \(seconds)s to measure the outage")
        }
        // Such a window ends soon after a write is served again, so a rare kind of operation may miss it by chance.
        if overtime > .seconds(2) || service.wasFailingAtEnd {
            record.validity.refuse(.errors, "\(late); time the faults by the clock to measure the outage")
        }
    }

    /// The marks that no figure shows.
    static func marks(in block: Observations) -> Validity {
        var marks = block.servers?.marks ?? Validity()
        if let drift = block.servers?.drift { marks.note(.notSteady, drift) }
        if let missed = block.missedSurroundings { marks.refuse(.faultMissed, missed) }
        if let (planned, _) = zip(block.measured.plan.faults, block.faults).first(where: { $1.missedCue == true }) {
            marks.refuse(.faultMissed, "'\(planned)' waited in vain, and then struck anyway")
        }
        if let reason = block.load?.earlyEnd { marks.refuse(.interrupted, reason) }
        return marks
    }

    /// Counts one of the user's commands as missed if nothing shows its effect.
    private static func noteUnnoticedCommands(in record: inout TrialRecord, _ load: LoadObservation) {
        guard !record.isInterrupted, record.faults.allSatisfy({ $0.failure == nil }) else { return }
        let places = record.faults.indices.filter { TimedFault.command(in: record.faults[$0].fault) != nil }
        guard let (number, reason) = CommandEvidence(record, load).miss(isLate: load.isDrillLate),
            places.indices.contains(number)
        else { return }
        record.faults[places[number]].failure = reason
        record.faults[places[number]].wasReached = false
    }

    /// Without a fault, a transfer in two separate steps is as atomic as any.
    private static func note(onCalmBankIn record: TrialRecord) -> String? {
        guard record.verdict.isCorrect, record.plan.isUsersOwn, record.plan.family == .commit,
            record.plan.faults.isEmpty
        else { return nil }
        return "no node crashed, so this run says nothing about atomicity after a crash; try '1s kill all for 1s'"
    }

    /// On sockets, only `power-off` takes away what a node hadn't synced.
    private static func note(onUnsyncedDataIn record: TrialRecord) -> String? {
        guard record.verdict.isCorrect, !record.plan.runsInSimulator, record.storage != .memory else { return nil }
        let faults = record.happenedFaults
        if faults.contains(where: { $0.powerLoss != nil }) {
            guard mostNodesWithoutPower(under: faults) < record.plan.nodes else {
                let isTorn = faults.contains { $0.powerLoss == .torn }
                return isTorn
                    ? nil : "torn writes weren't tested; try '1s power-off all torn for 1s'"
            }
            return "the nodes that kept power can make up for missing syncs; '1s power-off all for 1s' tests those"
        }
        let killed = faults.compactMap(\.killedNode).filter { !faults.contains(.wipe($0)) }
        guard killed.contains(where: { faults.contains(.restart($0)) }) else { return nil }
        return "a killed node keeps its unsynced data, so this run says nothing about a loss of power"
    }

    private static func mostNodesWithoutPower(under faults: [Fault]) -> Int {
        var nodes: Set<NodeID> = []
        var most = 0
        for fault in faults {
            if fault.powerLoss != nil { nodes.formUnion(fault.nodes) }
            if case .restart(let node) = fault { nodes.remove(node) }
            most = max(most, nodes.count)
        }
        return most
    }

    private static func explainViolations(in record: inout TrialRecord, by servers: ServerObservation) {
        record.warnings += servers.notesOnViolation
        record.breach = servers.breach
        record.messages = servers.messages
        for place in record.verdicts.indices {
            guard var example = record.verdicts[place].verdict.counterexample else { continue }
            example.summary = ([example.summary] + servers.causes).joined(separator: "; ")
            record.verdicts[place].verdict = .violated(example)
        }
    }

    /// A checker doesn't know that a dead node may be the reason why it had too little to judge.
    private static func adviseRestart(in record: inout TrialRecord) {
        guard record.endsWithoutService || TrialValidity.hasErrors(record) else { return }
        // A node that restarts without a log breaks most promises.
        let lacksLog = record.plan.setsDurability && record.plan.durability == .memory
        let isLate = record.faults.contains { $0.fault.hasPrefix("restart") && $0.failure != nil }
        let remedy =
            isLate ? "since its restart was missed" : "so add a restart" + (lacksLog ? " and --durability synced" : "")
        let advice = "a killed node stayed down, \(remedy)"
        for place in record.verdicts.indices where record.plan.isJudged {
            guard let reason = record.verdicts[place].verdict.reason else { continue }
            record.verdicts[place].verdict = .unknown(reason: "\(reason); \(advice)")
        }
    }

    /// Withdraws the violations that a removal of the trial's data explains.
    private static func excuseRemovedData(in record: inout TrialRecord, _ servers: ServerObservation) {
        // A server that has restarted has lost the data by itself.
        guard servers.lacksHeartbeat, record.incidents?.contains(where: { $0.end != nil }) != true else { return }
        let reason =
            "this run's heartbeat was missing from the servers after a gap of seconds, so 'coordbench clean' may have "
            + "removed its data"
        record.warnings.append(reason)
        record.consistency = nil
        for place in record.verdicts.indices where record.verdicts[place].verdict.isViolated {
            record.verdicts[place].verdict = .unknown(reason: reason)
        }
    }
}
