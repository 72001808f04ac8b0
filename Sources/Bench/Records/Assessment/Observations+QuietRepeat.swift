import ProtocolKit
import Verification

/// What a trial's faults have shown when they were repeated while no lock was held.
package struct QuietObservation: Sendable {
    /// Timed from the start of the trial's own window.
    package var faults: [FaultRecord]
    /// Why it is no evidence; nil if it is.
    package var gap: String?
    /// Whether these faults alone have led to a violation.
    package var isCause = false

    package init(faults: [FaultRecord] = [], gap: String?) {
        self.faults = faults
        self.gap = gap
    }
}

extension Observations {
    /// Takes over the violation that such a repetition has found, or what it lacks for a pass.
    ///
    /// - Parameter disturbance: why its faults may have met held locks, or have missed; nil if they haven't.
    package mutating func add(quietRepeat other: Observations, disturbance: String?) {
        let faults = other.faults.map { $0.delayed(by: other.windowStart - windowStart) }
        isInterrupted = isInterrupted || other.isInterrupted
        let ofDrivers = other.servers?.verdicts ?? []
        guard !((other.history?.verdicts ?? []) + ofDrivers).contains(where: \.verdict.isViolated) else {
            history = other.history
            // Its stale reads are no figures of the window.
            history?.consistency = nil
            servers?.verdicts = ofDrivers
            leaders = []
            quietRepeat = QuietObservation(faults: faults, gap: nil)
            quietRepeat?.isCause = true
            return
        }
        var unstaked = other
        unstaked.load?.heldAcross = nil
        // Counters that begin at a lock's creation time look like a shared one under so many new locks.
        let doubtAboutTokens = other.measured.plan.hasBusyHolders ? nil : other.history?.fencing?.reason
        let doubt = doubtAboutTokens ?? ofDrivers.lazy.compactMap(\.verdict.reason).first
        let gap = other.failedRestart?.words ?? Evidence(unstaked, Assessment.facts(in: unstaked)).gap ?? doubt
        quietRepeat = QuietObservation(
            faults: (quietRepeat?.faults ?? []) + faults,
            gap: gap ?? disturbance ?? lackOfSign(in: other))
    }

    /// The same for a series of crashes whose rounds may have come too early from some time on.
    ///
    /// They may then have taken the last copy of data in memory, which the user's own faults never do.
    package mutating func add(quietRepeat other: Observations, disturbance: String?, guessedAt time: UInt64?) {
        var taken = self
        taken.add(quietRepeat: other, disturbance: disturbance)
        let example = taken.history?.verdicts.lazy.compactMap(\.verdict.counterexample).first
        let events = example?.unit == nil ? example?.events : nil
        let moment = events?.map { $0.endNanoseconds ?? $0.startNanoseconds }.max() ?? .max
        let finding = taken.quietRepeat?.isCause == true ? "an answer was wrong" : taken.quietRepeat?.gap
        let hasOwnReason = other.failedRestart != nil && taken.quietRepeat?.isCause != true
        guard let time, moment > time, let finding, !hasOwnReason else {
            self = taken
            return
        }
        isInterrupted = taken.isInterrupted
        quietRepeat = QuietObservation(
            faults: taken.quietRepeat?.faults ?? [],
            gap: "\(finding). A kill may have come before a restarted node had its data again; "
                + "let 'ready' in the file test that, or state its 'durability'")
    }

    /// What the judge has left undecided in a repeat under load undoes the pass.
    package mutating func add(doubtsOfLoadedRepeat other: Observations) {
        guard quietRepeat?.gap == nil, quietRepeat?.isCause == false else { return }
        quietRepeat?.gap = other.history?.verdicts.lazy.compactMap(\.verdict.reason).first
    }

    /// The same for the trial itself with a longer timeout.
    ///
    /// Its clients wait so long that they may miss a fault, or the return of service. That leaves the trial's own pass
    /// standing, but any sign of a defect doesn't.
    package mutating func add(patientRepeat other: Observations) {
        let earlier = quietRepeat
        add(quietRepeat: other, disturbance: nil)
        let timeout = DurationText.write(other.measured.plan.timeoutNanoseconds)
        guard quietRepeat?.isCause != true else {
            notes.append("the wrong answer showed only when clients waited longer; --timeout \(timeout) repeats that")
            return
        }
        let verdicts = ((other.history?.verdicts ?? []) + (other.servers?.verdicts ?? [])).map(\.verdict)
        if let doubt = Evidence(other, Assessment.facts(in: other)).signOfDefect ?? verdicts.compactMap(\.reason).first
        {
            quietRepeat?.gap = "with --timeout \(timeout), \(doubt)"
            return
        }
        if let gap = quietRepeat?.gap { note(untested: "answers after the timeout, because with \(timeout), \(gap)") }
        quietRepeat = earlier
    }

    /// Names a node that an aimed crash has left unable to run; nil if there is none.
    package var failedRestart: (node: Int, words: String)? {
        guard measured.plan.crashSeries != nil, let incident = measured.incidents?.first(where: { $0.end != nil }),
            let end = incident.end
        else { return nil }
        return (incident.node, "node \(incident.node) didn't stay up after a crash between two of its steps: \(end)")
    }

    /// A probe looks only for a long outage. A shorter one must at least cost the waiting clients their connections.
    private func lackOfSign(in repetition: Observations) -> String? {
        guard measured.plan.needsSignOfCommands else { return nil }
        let evidence = CommandEvidence(Assessment.facts(in: repetition), repetition.load)
        if let server = CommandEvidence(draft, load).closure(missingIn: evidence) {
            return "a command took no server down, although it had stopped \(server) in the window; "
                + "make it find the process each time"
        }
        guard commandOutage == nil else { return nil }
        guard !evidence.hasStruckIdleClients else { return nil }
        return "no client noticed the commands; if they check their own effect, add --drill-evidence exit-code"
    }
}

/// A time without any service that a user's command has caused.
package struct CommandOutage: Sendable, Equatable {
    /// From the command's start to its own.
    package var delayNanoseconds: UInt64
    package var nanoseconds: UInt64
}

extension Observations {
    /// The longest one in the window; nil if a busy machine could explain each.
    package var commandOutage: CommandOutage? {
        guard measured.plan.hasCommands else { return nil }
        let evidence = CommandEvidence(draft, load)
        let outages = measured.availability.flatMap { $0.outages ?? [] }.compactMap { outage -> CommandOutage? in
            let isLong = outage.nanoseconds >= (outage.hasFailures ? 200_000_000 : 1_000_000_000)
            let isPrompt = outage.nanoseconds >= 200_000_000 && evidence.followsCommand(outage)
            guard outage.kind == nil, isLong || (isPrompt && measured.plan.needsSignOfCommands) else { return nil }
            // It begins with an operation that was under way.
            let latest = outage.fromNanoseconds + OutageRecord.noteworthyNanoseconds
            guard let start = evidence.command(before: latest) else { return nil }
            let delay = outage.fromNanoseconds - min(outage.fromNanoseconds, start)
            return CommandOutage(delayNanoseconds: delay, nanoseconds: outage.nanoseconds)
        }
        return outages.max { $0.nanoseconds < $1.nanoseconds }
    }
}

extension HistoryObservation {
    /// Nil if no tokens are promised.
    package var fencing: Verdict? { verdicts.first { $0.property == "fencing" }?.verdict }
}
