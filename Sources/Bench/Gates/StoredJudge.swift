import Analysis
import Harness
import Measurement
import Records
import Statistics
import UserText

/// Judges a run's cells against fixed bounds and a stored baseline.
///
/// Conditions apply to the median of a cell's repetitions. The cell is inconclusive if any repetition lacks the figure,
/// is invalid or has an unknown verdict. A violation is always reported, regardless of the conditions.
struct StoredJudge {
    let baseline: BaselineSource
    let host: HostFacts?
    /// The command that adds the figures to the baseline.
    let update: String

    /// A finding for each condition and each cell; cells that were expected and aren't there come last.
    func findings(_ check: StoredCheck, _ cells: [CellTrials], expected: [Cell]) -> [GateFinding] {
        let wanted = expected.isEmpty ? cells : cells.filter { expected.contains($0.cell) }
        let missing = expected.uniqued().filter { cell in !cells.contains { $0.cell == cell } }
        return wanted.flatMap { findings(check, $0) }
            + missing.map {
                GateFinding(
                    subject: $0.description, condition: check.conditions.map(\.text).joined(separator: "; "),
                    outcome: .inconclusive, reason: "there is no trial of it in the results")
            }
    }

    /// Differences between the two machines.
    func notes(_ check: StoredCheck) -> [String] {
        guard check.needsBaseline, case .loaded(let baseline) = baseline, let old = baseline.host, let host else {
            return []
        }
        let differences = HostDistance(from: old, to: host).differences
        return differences.isEmpty
            ? [] : ["the baseline's machine differs: " + differences.map(\.description).joined(separator: "; ")]
    }

    private func findings(_ check: StoredCheck, _ trials: CellTrials) -> [GateFinding] {
        let broken = trials.records.first { $0.verdict.isViolated }
        var findings = check.conditions.map { finding($0, trials) }
        if let broken, !findings.contains(where: { $0.outcome == .violated }) {
            findings.append(
                GateFinding(
                    subject: trials.cell.description, condition: "verdict != violated", outcome: .violated,
                    value: "violated", reason: "repetition \(broken.plan.repetition): \(broken.verdict)"))
        }
        return findings
    }

    private func finding(_ condition: Threshold, _ trials: CellTrials) -> GateFinding {
        var finding = GateFinding(
            subject: trials.cell.description, condition: condition.text, outcome: .inconclusive, reason: "")
        let metric = condition.metric
        let values = trials.values(of: metric, operation: condition.operation)
        guard values.count == trials.records.count, let value = Self.middle(values) else {
            let count = trials.records.count - values.count
            finding.reason = "\(condition.leftSide) was not measured in \(count) of \(trials.records.count) trials"
            let kinds = trials.operations.filter {
                $0 != condition.operation && trials.values(of: metric, operation: $0).count == trials.records.count
            }
            if !kinds.isEmpty {
                finding.reason += "; there is \(kinds.map { "\($0).\(metric.name)" }.joined(separator: ", "))"
            }
            return finding
        }
        let unit = metric.unit == .text || metric.unit == .number ? "" : " \(metric.unit.rawValue)"
        let middle = values.count > 1 && metric.unit != .text ? ", the median of \(values.count)" : ""
        let isLowerBound = trials.records.contains { Self.isLowerBound(condition, in: $0) }
        let what = "\(condition.leftSide) is \(isLowerBound ? "at least " : "")\(ValueText.of(value))\(unit)\(middle)"
        finding.value = ValueText.of(value)
        if isLowerBound { finding.isLowerBound = true }
        let objection = values.isEmpty || metric.name == "verdict" ? nil : Self.objection(to: trials)
        let isHarmless = Self.canOnlyWorsen(condition, in: trials)
        if isLowerBound, case .number(let least) = value, trials.records.allSatisfy(Self.hasOnlyOutage),
            case .success(let bound) = bound(condition, trials),
            condition.holds(forAtLeast: least, against: bound) == false
        {
            finding.outcome = .failed
            finding.bound = ValueText.of(bound)
            finding.reason = "\(what), and service wasn't back by the window's end"
            return finding
        }
        if Self.countsOwnErrors(condition, in: trials), case .success(let bound) = bound(condition, trials),
            condition.holds(for: value, against: bound) == false
        {
            finding.outcome = .failed
            finding.bound = ValueText.of(bound)
            finding.reason =
                what + (ErrorAccount(trials.records).answer.map { "; the most frequent error: \($0)" } ?? "")
            return finding
        }
        if let objection, !isHarmless {
            finding.reason = "\(what), but \(objection)"
            return finding
        }
        switch bound(condition, trials) {
        case .failure(let obstacle): finding.reason = "\(what), but \(obstacle.words)"
        case .success(let bound):
            finding.bound = ValueText.of(bound)
            // A condition on a text must hold in every repetition.
            let judged: [Metric.Value] = metric.unit == .text ? values : [value]
            let held = judged.map { value -> Bool? in
                if isLowerBound, case .number(let number) = value {
                    condition.holds(forAtLeast: number, against: bound)
                } else {
                    condition.holds(for: value, against: bound)
                }
            }
            guard !held.contains(nil) else {
                finding.reason =
                    isLowerBound
                    ? "\(what), and how much more isn't known; \(Self.advice(onLowerBoundOf: condition, trials))"
                    : "\(what), which '\(condition.text)' can't be evaluated for"
                return finding
            }
            finding.outcome = held.allSatisfy { $0 == true } ? .passed : .failed
            finding.reason = what
            if condition.bound.isReference { finding.reason += "; the bound is \(ValueText.of(bound))\(unit)" }
            let doubts = trials.records.compactMap { condition.doubt(about: $0, against: bound) }
            // The median needs most of the repetitions.
            if finding.outcome == .passed, 2 * doubts.count >= trials.records.count, let doubt = doubts.first {
                finding.outcome = .inconclusive
                finding.reason += ", but \(doubt)"
                return finding
            }
            if let objection { Self.weigh(objection, &finding) }
            if metric.name == "verdict" { Self.judge(&finding, values, trials) }
        }
        return finding
    }

    /// Whether the condition is an upper bound on latency and the trials' defects can only have increased it.
    ///
    /// This applies to an open loop with a late generator or a noisy host.
    private static func canOnlyWorsen(_ condition: Threshold, in trials: CellTrials) -> Bool {
        let lengthening: Set<Validity.Reason> = [.generatorLimited, .noisyHost]
        return condition.metric.name.hasPrefix("latency_") && condition.metric.direction == .lower
            && [.below, .atMost].contains(condition.comparison)
            && trials.records.allSatisfy { record in
                record.plan.offeredPerSecond != nil && !record.isInterrupted && record.verdict.isCorrect
                    && (record.validity.isValid || lengthening.isSuperset(of: record.validity.refusals))
            }
    }

    /// Whether the condition is about failed operations, and the machine can't be their cause.
    private static func countsOwnErrors(_ condition: Threshold, in trials: CellTrials) -> Bool {
        guard ["errors", "error_share", "served_share", "failed", "timed_out"].contains(condition.metric.name) else {
            return false
        }
        let ofTheMachine: Set<Validity.Reason> = [.noisyHost, .generatorLimited, .stoodStill]
        return trials.records.allSatisfy { record in
            let hasLateOperations = record.arrivals.timedOut > 0 || record.arrivals.dropped > 0
            let isMachineBlameless = ofTheMachine.isDisjoint(with: record.validity.refusals)
            return !record.isInterrupted && (isMachineBlameless || (record.arrivals.failed > 0 && !hasLateOperations))
        }
    }

    /// Accounts for inflated latency: a pass stands, but a failure becomes inconclusive.
    private static func weigh(_ objection: String, _ finding: inout GateFinding) {
        if finding.outcome == .passed {
            finding.reason += ", even though this can only have increased it: \(objection)"
        } else {
            finding.outcome = .inconclusive
            finding.reason += ", but \(objection)"
        }
    }

    /// Whether a trial is invalid only because its service didn't come back. Its lower bounds hold all the same.
    private static func hasOnlyOutage(_ record: TrialRecord) -> Bool {
        record.endsWithoutService && record.doubts.isEmpty
    }

    private static func advice(onLowerBoundOf condition: Threshold, _ trials: CellTrials) -> String {
        let hidesStall = trials.records.contains { condition.metric.hidesStall(in: .whole($0)) }
        return hidesStall ? "a closed loop hides a stall, so give the trials a rate" : "some operations weren't served"
    }

    /// Whether a figure falls among operations that were never served.
    private static func isLowerBound(_ condition: Threshold, in record: TrialRecord) -> Bool {
        let rows = MetricRow.rows(of: record)
        let row = condition.operation.map { kind in rows.first { $0.operation.kind == kind } } ?? rows.last
        return row.map { condition.metric.isLowerBound(in: $0) } ?? false
    }

    private static func judge(_ finding: inout GateFinding, _ values: [Metric.Value], _ trials: CellTrials) {
        if values.contains(.text("violated")) {
            finding.outcome = .violated
        } else if values.contains(.text("unknown")) {
            finding.outcome = .inconclusive
        }
        if finding.outcome != .passed, let record = trials.records.first(where: { !$0.verdict.isCorrect }) {
            // A gate's report goes into pull requests. The warnings of earlier revisions quote commands with passwords.
            let outputs = record.warnings.compactMap { warning in
                warning.firstRange(of: "its last output").map {
                    Credentials.hidden(in: String(warning[$0.lowerBound...]))
                }
            }
            let causes = record.verdict.isViolated ? [] : record.validity.gapsInEvidence + outputs
            finding.reason = (["repetition \(record.plan.repetition): \(record.verdict)"] + causes).joined(
                separator: "; ")
        }
        for record in trials.records where finding.outcome == .passed {
            guard case let gaps = record.validity.gapsInEvidence, !gaps.isEmpty else { continue }
            finding.outcome = .inconclusive
            finding.reason += ", but repetition \(record.plan.repetition) is not valid: \(gaps.joined(separator: "; "))"
        }
    }

    /// Returns the median of numbers, or for texts the first value that signals a problem.
    private static func middle(_ values: [Metric.Value]) -> Metric.Value? {
        let numbers = values.compactMap { if case .number(let number) = $0 { number } else { nil as Double? } }
        if let median = median(numbers) { return .number(median) }
        let words = values.compactMap { if case .text(let text) = $0 { text } else { nil as String? } }
        return (words.first { $0 != "correct" && $0 != "true" } ?? words.first).map { .text($0) }
    }

    /// The reason why a cell's figures are unreliable, if any.
    private static func objection(to trials: CellTrials) -> String? {
        for record in trials.records {
            let which = "repetition \(record.plan.repetition)"
            if record.isInterrupted { return "\(which) was interrupted" }
            if !record.validity.isValid {
                return "\(which) is not valid: \(record.validity.notes.joined(separator: "; "))"
            }
            if !record.verdict.isCorrect { return "\(which) is not correct: \(record.verdict)" }
        }
        return nil
    }

    // MARK: The bound

    private func bound(_ condition: Threshold, _ trials: CellTrials) -> Result<Threshold.Bound, Obstacle> {
        guard case .baseline = condition.bound else { return .success(condition.bound) }
        let baseline: Baseline
        switch self.baseline {
        case .unusable(let reason): return .failure(Obstacle("\(reason); to make one, run: \(update)"))
        case .loaded(let loaded): baseline = loaded
        }
        let fewest = StoredCheck.fewestRepetitions
        guard trials.records.count >= fewest else {
            return .failure(Obstacle("\(trials.records.count) of at least \(fewest) repetitions were run"))
        }
        guard
            let figure = baseline.figure(
                condition.metric, operation: condition.operation, of: trials.cell.description, isExact: false)
        else {
            return .failure(
                Obstacle(
                    "the baseline has no \(condition.leftSide) of this cell; to add it, run: \(update)"))
        }
        if let obstacle = obstacle(baseline, condition.metric, trials) { return .failure(obstacle) }
        guard let repetitions = figure.repetitions, repetitions >= fewest else {
            return .failure(
                Obstacle("the baseline rests on \(figure.repetitions ?? 0) of at least \(fewest) repetitions"))
        }
        guard figure.value != .number(0) else {
            return .failure(Obstacle("the baseline is 0, so a relative bound is meaningless"))
        }
        guard let bound = condition.bound(from: figure.value) else {
            return .failure(Obstacle("the baseline has '\(ValueText.of(figure.value))'"))
        }
        return .success(bound)
    }

    private func obstacle(_ baseline: Baseline, _ metric: Metric, _ trials: CellTrials) -> Obstacle? {
        guard let old = baseline.host else { return Obstacle("the baseline doesn't say which machine it is from") }
        guard let host else { return Obstacle("the results don't say which machine they are from") }
        let synced = trials.records.contains { $0.plan.durability == .synced }
        let differences = HostDistance(from: old, to: host).obstacles(
            synced: synced, isNormalised: metric.name.hasPrefix("floor_multiple"))
        guard !differences.isEmpty else { return nil }
        return Obstacle(
            "the baseline is from too different a machine (\(differences.map(\.description).joined(separator: "; "))); "
                + "make one on this machine, or gate multiples of the machine's floor (floor_multiple_p50)")
    }
}

extension Threshold {
    /// The metric as it was asked for, with its kind of operation.
    var leftSide: String { (operation.map { "\($0)." } ?? "") + metric.name }
}
