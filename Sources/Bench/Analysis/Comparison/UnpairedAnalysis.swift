import Measurement
import ProtocolKit
import Records

/// Groups the records of two runs into cells with equal settings, and judges them.
struct UnpairedAnalysis {
    let result: ComparisonOutcome

    init(_ a: LoadedResults, _ b: LoadedResults, _ options: ComparisonOptions) throws(ComparisonError) {
        let hosts = try Self.hosts(a, b, options)
        let pairs = Self.matched(Self.sorted(a.records), Self.sorted(b.records))
        guard !pairs.isEmpty else {
            let difference = a.records.first.flatMap { first in
                b.records.first.flatMap { first.plan.difference(from: $0.plan, ignoring: [.seed]) }
            }
            throw .noCommonCells(
                a.path, b.path,
                difference: difference == .threads ? "threads, or the ranks that made the load" : difference?.flag)
        }
        var cells = pairs.map { first, second in
            var soundness = TrialSoundness()
            soundness.examine(first, of: "A", options)
            soundness.examine(second, of: "B", options)
            soundness.problems += hosts.problems
            var cell = SortedCell(
                title: CellTitle.text(a: first.first?.plan, b: second.first?.plan), a: first, b: second,
                soundness: soundness, options)
            if first.first?.plan.variant == second.first?.plan.variant,
                second.contains(where: { $0.allOperations.errorCount > 0 })
            {
                cell.newError = ErrorAccount(second).newError(beside: [ErrorAccount(first)])
            }
            if first.count == 1, second.count == 1 { cell.describe(singleTrials: first[0], second[0]) }
            return cell
        }
        let titles = cells.map(\.title)
        for (place, title) in titles.enumerated() where titles.count(where: { $0 == title }) > 1 {
            cells[place].title += ", \(pairs[place].0[0].plan.group)"
        }
        let audits = ChangedAudits(a.run.audits, b.run.audits)
        let costs =
            options.metrics.isEmpty
            ? FamilyJudgement(options: options, isPaired: false, cells: audits.cells).judged() : []
        let violations = [pairs.flatMap(\.0).firstViolation(of: "A"), pairs.flatMap(\.1).firstViolation(of: "B")]
        result = ComparisonOutcome(
            a: a.path, b: b.path, isPaired: false, options: options,
            cells: FamilyJudgement(options: options, isPaired: false, cells: cells).judged() + costs,
            notes: hosts.notes + audits.notes + cells.notesOnErrors + [
                "times of two runs prove little, since a machine changes from hour to hour; compare in turns to be sure"
            ],
            violations: violations.compactMap(\.self))
    }

    /// Host facts on which times depend.
    private static let decisive = ["processor", "processors", "governor", "file system", "build"]

    private static func hosts(
        _ a: LoadedResults, _ b: LoadedResults, _ options: ComparisonOptions
    ) throws(ComparisonError) -> (problems: [String], notes: [String]) {
        guard let first = a.run.host, let second = b.run.host else {
            guard options.allowsOtherHost else { throw .unknownHost(a.run.host == nil ? a.path : b.path) }
            return (["it is not known whether the hosts are alike, so these are ratios without a verdict"], [])
        }
        let differences = second.difference(from: first)
        let grave = differences.filter { decisive.contains($0.fact) }.map(\.description)
        let notes = differences.filter { !decisive.contains($0.fact) }.map(\.description)
        guard !grave.isEmpty else { return ([], notes) }
        guard options.allowsOtherHost else { throw .otherHost(grave) }
        return (["the hosts differ (\(grave.joined(separator: "; "))), so these are ratios without a verdict"], notes)
    }

    /// Groups a run's trials by their settings, in the run's order.
    private static func sorted(_ records: [TrialRecord]) -> [(plan: PlannedTrial, records: [TrialRecord])] {
        let compared = records.filter { $0.plan.pairing?.arm != .control && $0.plan.pairing?.isWarmUp != true }
        return compared.orderedGroups { Self.key(of: $0.plan) }.map { (plan: $0.key, records: $0.members) }
    }

    /// The settings of a trial, without the fields that differ between repetitions.
    private static func key(of plan: PlannedTrial) -> PlannedTrial {
        var key = plan
        (key.number, key.repetition, key.group, key.seed, key.workload.seed) = (0, 0, "", 0, 0)
        key.connect = []
        // Keep the arm, because the sides of a build comparison have the same variant.
        key.pairing = plan.pairing.map { PairedPlace(arm: $0.arm, label: "", block: 1, cell: 1) }
        return key
    }

    private static func matched(
        _ a: [(plan: PlannedTrial, records: [TrialRecord])], _ b: [(plan: PlannedTrial, records: [TrialRecord])]
    ) -> [([TrialRecord], [TrialRecord])] {
        let same = a.compactMap { cell in b.first { $0.plan == cell.plan }.map { (cell.records, $0.records) } }
        if !same.isEmpty { return same }
        // Different systems under the same load, wherever they run.
        guard Set(a.map(\.plan.variant)).count == 1, Set(b.map(\.plan.variant)).count == 1 else { return [] }
        return a.compactMap { cell in
            let alike = b.filter { cell.plan.difference(from: $0.plan, ignoring: [.seed]) == nil }
            let match = alike.first { $0.plan.durability == cell.plan.durability }
            return (match ?? (a.count == 1 && b.count == 1 ? alike.first : nil)).map { (cell.records, $0.records) }
        }
    }
}

extension SortedCell {
    fileprivate mutating func describe(singleTrials a: TrialRecord, _ b: TrialRecord) {
        for metric in metrics {
            let isUntimed =
                a.plan.subject == .function
                && ["balance_", "keys_moved_"].contains(where: metric.metric.name.hasPrefix)
            let isSimulated = a.plan.runsInSimulator && b.plan.runsInSimulator
            if a.plan.seed == b.plan.seed, isUntimed || isSimulated { exact.append(metric) }
            guard metric.operation == nil, let figure = Precision(rawValue: metric.metric.name) else { continue }
            spreads[metric] = [a, b].compactMap { figure.margin(in: .whole($0)) }.max()
        }
    }
}
