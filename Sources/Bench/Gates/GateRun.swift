import Analysis
import Harness
import LoadGeneration
import Measurement
import Records
import UserText

package enum BaselineSource: Sendable {
    case loaded(Baseline)
    /// No usable baseline exists, for the given reason.
    case unusable(String)

    /// Reads a folder's baseline.
    ///
    /// A missing file or another schema gives `unusable`, which is reported only by checks that need a baseline.
    ///
    /// - Throws: ``BaselineError/damaged(path:line:reason:)``, or `RecordError` if the file can't be read.
    package static func read(folder: String) throws -> BaselineSource {
        do {
            return .loaded(try Baseline.load(folder: folder))
        } catch let error as BaselineError {
            if case .damaged = error { throw error }
            if case .missing(let path) = error { return .unusable("there is no baseline \(path)") }
            return .unusable("\(error)")
        }
    }
}

/// Compares two builds for the named check.
package typealias PairedComparison = (_ check: String, PairedCheck) throws -> PairedResult

/// A gate was interrupted before it reached a result.
package struct GateInterrupted: Error, CustomStringConvertible {
    package let description = "stopped before all checks had run: the gate has no verdict"
}

/// Judges a gate's checks one after the other.
package struct GateRun {
    package struct Instruments {
        package var catalogue: SystemCatalogue
        package var baseline: BaselineSource
        /// Measures a scenario or loads existing results; a nil scenario means all existing results.
        package var measure: (_ check: String, Scenario?) throws -> LoadedResults
        /// Reads the allocator's counter; without it, step allocations are unknown.
        package var allocatedBytes: AllocatedBytes?
        package var interruption: Interruption?
        /// The limits of a trial in quick mode.
        package var quick: QuickLimits?
        package var compare: PairedComparison
        /// Runs a search for defects. By default nothing is tried, which is no pass.
        package var search: (_ check: String, TortureCheck) throws -> TortureResult = { _, _ in
            TortureResult([], isSurvey: false, isInterrupted: false)
        }
        /// The gate's file, and the baseline's folder if it isn't the usual one. Advice names them.
        package var paths: (gate: String, baseline: String?) = ("gate.yaml", nil)

        /// The command that adds figures to the baseline.
        fileprivate func update(_ words: [String]) -> String {
            "coordbench baseline update "
                + ShellText.text(of: words + (paths.baseline.map { ["--baseline", $0] } ?? []))
        }

        package init(
            catalogue: SystemCatalogue, baseline: BaselineSource, allocatedBytes: AllocatedBytes? = nil,
            interruption: Interruption? = nil,
            quick: QuickLimits? = nil,
            measure: @escaping (_ check: String, Scenario?) throws -> LoadedResults, compare: @escaping PairedComparison
        ) {
            self.catalogue = catalogue
            self.baseline = baseline
            self.allocatedBytes = allocatedBytes
            self.interruption = interruption
            self.quick = quick
            self.measure = measure
            self.compare = compare
        }
    }

    private let instruments: Instruments
    private let audits = AuditMemo()

    package init(_ instruments: Instruments) { self.instruments = instruments }

    /// Judges all checks, exact ones first: they need no measurements, so a wrong cost is known early. The report keeps
    /// the file's order.
    ///
    /// - Parameter finished: gets each check's place and report at once, so that a later error doesn't lose it.
    /// - Throws: errors of measuring; any other error becomes a finding.
    package func report(on gate: Gate, finished: (Int, CheckReport) -> Void = { _, _ in }) throws -> GateReport {
        var reports: [CheckReport?] = gate.checks.map { _ in nil }
        let order =
            gate.checks.indices.filter { gate.checks[$0].kind == .exact }
            + gate.checks.indices.filter { gate.checks[$0].kind != .exact }
        for index in order {
            var check = try report(on: gate.checks[index])
            if gate.checks[index].onlyWarns { check.onlyWarns = true }
            reports[index] = check
            finished(index, check)
        }
        return GateReport(gate: gate.name, summary: gate.summary, checks: reports.compactMap { $0 })
    }

    private func report(on check: PlannedCheck) throws -> CheckReport {
        switch check.subject {
        case .exact(let exact):
            let figures = try ExactFigures.simulate(
                exact, catalogue: instruments.catalogue, allocatedBytes: instruments.allocatedBytes,
                interruption: instruments.interruption, memo: audits)
            return CheckReport(
                name: check.name, kind: .exact,
                findings: ExactJudge(
                    baseline: instruments.baseline, update: instruments.update(["--gate", instruments.paths.gate])
                ).findings(exact, figures))
        case .stored(let stored):
            let results = try instruments.measure(check.name, stored.scenario)
            let cells = try stored.scenario.map { scenario in
                var short = scenario
                if let quick = instruments.quick { short.shorten(to: quick) }
                return try Plan([short], catalogue: instruments.catalogue).trials.map(Cell.init)
            }
            let usual = Baseline.usualMetrics.compactMap { Metric.named($0)?.name }
            let more = stored.conditions.filter(\.bound.isReference).map(\.metric.name).filter { !usual.contains($0) }
            let update = instruments.update([results.path] + more.flatMap { ["--metric", $0] })
            let judge = StoredJudge(baseline: instruments.baseline, host: results.run.host, update: update)
            let (measured, expected) = (CellTrials.of(try results.complete()), cells ?? [])
            let judged = measured.filter { expected.isEmpty || expected.contains($0.cell) }
            let losses = (results.records.last?.disruptions?.losses ?? []).map { "at the end, \($0)" }
            var report = CheckReport(
                name: check.name, kind: .stored, findings: judge.findings(stored, measured, expected: expected),
                notes: losses + judge.notes(stored) + judged.flatMap(\.records).explanationsOfUntested,
                invalidTrials: InvalidTrials(judged.flatMap(\.records)).words)
            report.trials = judged.flatMap(\.records)
            return report
        case .torture(let torture):
            return try CheckReport(name: check.name, of: try instruments.search(check.name, torture))
        case .paired(let paired):
            let result: PairedResult
            do {
                result = try instruments.compare(check.name, paired)
            } catch let broken as BrokenBase {
                return try reportOnChangeAlone(check, paired, because: broken.reason)
            }
            if paired.excusesBase, let flaw = result.flawOfBaseAlone {
                return try reportOnChangeAlone(check, paired, because: flaw)
            }
            let outcome = result.outcome
            let commands = (paired.servers.map { [$0.a, $0.b] } ?? []).map {
                "The server of \($0.title): \(Credentials.hidden(in: $0.text).split(whereSeparator: \.isNewline).joined(separator: " "))"
            }
            var report = CheckReport(
                name: check.name, kind: .paired, findings: PairedJudge.findings(paired, result),
                notes: ["A is \(outcome.a), and B is \(outcome.b)."] + commands + outcome.notes,
                invalidTrials: outcome.invalidTrials)
            report.trials = result.change + result.base
            return report
        }
    }

    /// Without a base, the change must still be correct under the check's load.
    private func reportOnChangeAlone(_ check: PlannedCheck, _ paired: PairedCheck, because reason: String) throws
        -> CheckReport
    {
        let correct = try Threshold(parsing: "verdict == correct", for: .require)
        let stored = StoredCheck(scenario: paired.systems?.b.scenario ?? paired.scenario, conditions: [correct])
        var report = try report(
            on: PlannedCheck(name: check.name + " alone", place: check.place, subject: .stored(stored)))
        report.name = check.name
        report.kind = .paired
        report.brokenBase = reason
        if let errors = PairedResult.errors(of: report.trials) {
            report.findings.append(.errors(errors, of: "the change"))
        }
        return report
    }
}
