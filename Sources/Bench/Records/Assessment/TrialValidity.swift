import ProtocolKit
import Measurement
import Statistics

/// Whether a trial's figures may be relied upon: the rules in one place.
enum TrialValidity {
    /// The p99 wake lateness, in nanoseconds, above which a trial is generator-limited.
    static let wakeLatenessBound: UInt64 = 1_000_000
    /// Share of the window that the generator's loop may be busy.
    static let loopShareBound = 0.97
    static let errorBound = 0.01

    static func judge(_ record: inout TrialRecord) {
        if let limit = generatorLimit(record) { record.validity.refuse(.generatorLimited, limit) }
        judgeIncidents(&record)
        judgeTurns(&record)
        if let noise = hostNoise(record) { record.validity.refuse(.noisyHost, noise) }
        if let doubt = uncheckedNoise(record) { record.validity.note(.noiseUnchecked, doubt) }
        for fault in record.faults where !record.isInterrupted {
            if let failure = fault.failure { record.validity.refuse(.faultMissed, "'\(fault.fault)': \(failure)") }
        }
        if !record.arrivals.isBalanced { record.validity.refuse(.unbalanced, record.arrivals.sentence) }
        judgeOutcome(&record)
        judgeSamples(&record)
        // Faults, shapes, bursts and traces vary the throughput on purpose.
        if record.plan.faults.isEmpty, record.plan.isSteadyLoad, !record.validity.has(.notSteady) {
            judgeSteadiness(&record)
        }
        if record.isInterrupted { record.validity.refuse(.interrupted, "the trial was interrupted") }
    }

    /// The reason why the generator limited the trial, or nil if it didn't.
    ///
    /// Back-pressure, the wait for a free user, is caused by the system and doesn't count.
    static func generatorLimit(_ record: TrialRecord) -> String? {
        if let limit = record.generator.adapterLimit { return limit }
        if let lateness = record.generator.wakeLateness?.value(atPercentile: 99), lateness > wakeLatenessBound {
            return "woke \(lateness / 1000) µs late at p99"
        }
        guard let share = record.generator.busiestLoopShare, share > loopShareBound else { return nil }
        return "its loop was busy for \(Int((share * 100).rounded())) % of the window" + advice(onThreads: record)
    }

    /// Suggests more generator loops, if there are clients and processors for them.
    private static func advice(onThreads record: TrialRecord) -> String {
        let threads = record.plan.threads ?? 1
        let most = min(record.plan.clients / (record.plan.ranks?.load.count ?? 1), record.host?.processorCount ?? 0)
        guard TrialSetting.threads.matters(to: record.plan), most > threads else { return "" }
        return "; try --threads \(min(most, 2 * threads))"
    }

    /// The fraction of idle CPU time above which the generator could have woken on time.
    private static let idleBound = 0.1

    /// Whether the generator itself was the bottleneck.
    ///
    /// If it woke late because it and the servers saturated all processors, the machine was the bottleneck.
    static func isGeneratorAtFault(_ record: TrialRecord) -> Bool {
        guard generatorLimit(record) != nil else { return false }
        if record.generator.adapterLimit != nil { return true }
        if let share = record.generator.busiestLoopShare, share > loopShareBound { return true }
        guard let activity = record.hostActivity, activity.totalNanoseconds > 0 else { return true }
        return Double(activity.idleNanoseconds) > idleBound * Double(activity.totalNanoseconds)
    }

    /// The fraction of the window for which a server or the generator may stall without a planned fault.
    static let standstillBound = 0.01

    private static func judgeIncidents(_ record: inout TrialRecord) {
        func refuse(_ subject: String, stoppedFor nanoseconds: UInt64) {
            guard Double(nanoseconds) > standstillBound * Double(record.windowNanoseconds) else { return }
            record.validity.refuse(
                .stoodStill, "\(subject) was stopped for \(nanoseconds / 1_000_000) ms, without a planned fault")
        }
        refuse("the load generator", stoppedFor: record.generator.stoppedNanoseconds ?? 0)
        // The processes of running servers can't be watched.
        if record.plan.subject.sharesServers, let stall = record.unplannedStallNanoseconds,
            Double(stall) > standstillBound * Double(record.windowNanoseconds), !record.validity.has(.stoodStill)
        {
            record.validity.refuse(
                .stoodStill,
                "nothing was answered for \(stall / 1_000_000) ms, which a closed loop hides; --rate measures it")
        }
        for incident in record.incidents ?? [] {
            if !record.plan.hasCommands { refuse("server \(incident.node)", stoppedFor: incident.stoppedNanoseconds) }
            // A drill may restart any server, and a server may refuse to start without its data.
            let node = NodeID(UInt32(clamping: incident.node))
            let isExpected = record.plan.isDrill || record.happenedFaults.contains(.wipe(node))
            guard let end = incident.end, !isExpected else { continue }
            // A crash has another signal than those of a user's command. A shell adds 128 to it.
            let endsByCommand = ["signal 9", "signal 15", "code 137", "code 143"]
            if record.plan.hasCommands, endsByCommand.contains(where: end.hasSuffix) { continue }
            // A node may refuse to go on after a planned restart.
            let wasRestarted = record.happenedFaults.contains(.restart(node))
            let circumstance = wasRestarted ? "after its restart" : "without a planned fault"
            record.validity.refuse(.serverLost, "server \(incident.node), \(circumstance): \(end)")
        }
    }

    /// The operations before and after a load prove nothing about a load of which none was answered.
    private static func withdrawVerdicts(_ record: inout TrialRecord) {
        guard record.plan.subject.hasConnections else { return }
        record.withdrawProof("no operation of the window was answered")
    }

    /// Whether operations that failed or stayed unanswered make a trial invalid.
    static func hasErrors(_ record: TrialRecord) -> Bool {
        var judged = record
        judgeOutcome(&judged)
        return judged.validity.has(.errors) || judged.validity.has(.nothingCompleted)
    }

    private static func judgeOutcome(_ record: inout TrialRecord) {
        let all = record.allOperations
        guard all.completed > 0 else {
            record.validity.refuse(.nothingCompleted, record.arrivals.sentence)
            return withdrawVerdicts(&record)
        }
        if record.plan.faults.isEmpty {
            let lost = record.arrivals.offered &- min(record.arrivals.offered, record.arrivals.completed)
            let timeout = Quantity.describe(nanoseconds: record.plan.timeoutNanoseconds)
            let limit =
                record.arrivals.timedOut > 0 ? "; --timeout gives an operation \(timeout), with its retries" : ""
            if Double(lost) > errorBound * Double(record.arrivals.offered) {
                record.validity.refuse(.errors, record.arrivals.sentence + limit)
            } else if all.servedShare < 1 - errorBound {
                // This happens in a closed loop, whose users offer nothing while they wait.
                let share = Int(((1 - all.servedShare) * 100).rounded())
                record.validity.refuse(
                    .errors,
                    "\(record.arrivals.sentence); users spent \(share) % of the time on operations that failed, "
                        + "in the window or from the warm-up" + limit)
            }
        } else if let silence = finalSilence(record), !record.validity.has(.errors) {
            record.validity.refuse(.errors, words(forSilence: silence, of: record))
        }
        let rejected = record.operations.reduce(UInt64(0)) { $0 &+ $1.latency.rejectedCount }
        if rejected > 0 { record.validity.refuse(.rejectedSamples, "\(rejected) latencies out of range") }
    }

    private static func words(forSilence silence: UInt64, of record: TrialRecord) -> String {
        let fact = "nothing was answered in the last \(silence / 1_000_000) ms"
        if record.isInterrupted { return "the trial was interrupted in an outage; \(fact)" }
        // Only a probe ends an outage while no operation is answered.
        let outages = record.availability.flatMap { $0.outages ?? [] }
        if outages.contains(where: { $0.end == .served && $0.toNanoseconds > record.windowNanoseconds - silence }),
            record.finalOutageNanoseconds ?? 0 < silence / 2
        {
            return "the servers came back, but had lost the requests of all users, who waited for the last "
                + "\(silence / 1_000_000) ms; use a shorter --timeout"
        }
        let factor = record.plan.pace.timeout(1)
        // On one machine, the default timeouts find a new leader within a second.
        if factor > 1, silence < record.plan.pace.timeout(1_000_000_000) {
            return "the window ended before a recovery; \(fact). In these surroundings, default timeouts are "
                + "\(factor) times as long, so use a longer --duration"
        }
        let (plan, lost) = (record.plan, record.arrivals.offered &- record.arrivals.completed)
        if plan.faults.contains(where: \.namesHolder) { return "the users still waited for locks at the end; \(fact)" }
        if plan.family == .locks, silence < plan.workload.leaseNanoseconds {
            return "the system didn't recover within the window; \(fact). If a lock is waiting out its lease, "
                + "a longer --duration helps"
        }
        if plan.isClosedLoop, silence < plan.timeoutNanoseconds, lost <= plan.clients * plan.inFlight {
            return "the users still waited at the end; \(fact). They may have waited for a silent member or a lost "
                + "request; a shorter --timeout tells whether the system recovered"
        }
        return "the system didn't recover within the window; \(fact)"
            + (record.allOperations.unservedCount > 0 ? ": \(record.arrivals.sentence)" : "")
    }

    /// The share of the window that a system may spend without an answer at the window's end, after planned faults.
    private static let silenceBound = 0.1

    /// The time without an answer at the window's end, if the system never recovered.
    ///
    /// Failures are expected under faults, but a trial whose system never recovers is invalid.
    private static func finalSilence(_ record: TrialRecord) -> UInt64? {
        guard let timeline = record.timeline, endsInOutage(record) else { return nil }
        let answered = (0..<timeline.count).last(where: timeline.hasAnswers)
        let last = answered.map { UInt64($0) + 1 } ?? 0
        let served = min(record.windowNanoseconds, last * timeline.intervalNanoseconds)
        let silence = record.windowNanoseconds - served
        return Double(silence) > silenceBound * Double(record.windowNanoseconds) ? silence : nil
    }

    /// Whether operations failed, or waited for unusually long, until the window's end.
    ///
    /// Pauses and cuts end with the window, so operations that wait may still be served in the drain.
    private static func endsInOutage(_ record: TrialRecord) -> Bool {
        record.listsOutages ? record.finalOutageNanoseconds != nil : record.allOperations.unservedCount > 0
    }

    /// Adds a caveat if there are too few samples for p99, without invalidating the trial.
    private static func judgeSamples(_ record: inout TrialRecord) {
        let all = record.allOperations
        guard all.completed > 0, case .tooFew(let needed) = all.interval(ofQuantile: 0.99) else { return }
        let worth = all.effectiveSamples.first { $0.quantile == 0.99 }.map { Int($0.size) }
        record.validity.note(
            .tooFewSamples,
            "p99 needs \(needed) independent samples; \(all.completed) were taken"
                + (worth.map { ", worth \($0)" } ?? ""))
    }

}

extension TrialRecord {
    /// Turns the verdict `correct` into `unknown`.
    mutating func withdrawProof(_ reason: String) {
        guard verdict.isCorrect else { return }
        for place in verdicts.indices { verdicts[place].verdict = .unknown(reason: reason) }
    }
}

extension PlannedTrial {
    /// Whether a system file describes its servers, also under `--connect`.
    package var isFromFile: Bool { systemFile != nil }

    /// Whether it starts the nodes of a system file.
    package var isUsersOwn: Bool { isFromFile && subject.startsNodes }

    /// False for a user's ring, whose adapter takes far longer than a lookup.
    package var isTimed: Bool { systemFile == nil || subject.hasUsers }

    package var isClosedLoop: Bool { if case .closed = arrival { true } else { false } }

    /// Whether the load is meant to be constant over the window.
    package var isSteadyLoad: Bool {
        switch arrival {
        case .burst, .trace: false
        case .closed, .constant, .poisson: shape == .steady
        }
    }
}
