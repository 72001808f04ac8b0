import ProtocolKit
import Records

/// The subject and load of a trial, as text that stays the same from run to run and from version to version.
/// Repetitions have the same cell. Default values are left out.
///
///     raft[batch=64], 3 nodes, synced, 16 × 1 closed, put=1, 5 s
public struct Cell: Sendable, Hashable, Comparable, CustomStringConvertible {
    /// The system and its settings, as baselines name them.
    public let description: String

    /// A cell with this text, as a baseline has it.
    public init(text: String) { description = text }

    /// The cell that a trial belongs to.
    public init(_ plan: PlannedTrial) {
        let arm = plan.pairing.map { ["arm \($0.arm.rawValue)"] } ?? []
        description = ([plan.variant] + TrialSetting.cellWords(for: plan) + arm).joined(separator: ", ")
    }

    /// Orders cells by their text.
    public static func < (left: Cell, right: Cell) -> Bool { left.description < right.description }
}

/// The repetitions of one cell in a run.
public struct CellTrials: Sendable {
    /// The settings that the trials share.
    public let cell: Cell
    /// The cell's trials, in the order in which they ran.
    public let records: [TrialRecord]
    /// Each trial's rows, cached because they are expensive to compute.
    private let rows: [[MetricRow]]

    init(cell: Cell, records: [TrialRecord]) {
        self.cell = cell
        self.records = records
        rows = records.map(MetricRow.rows)
    }

    /// Groups trials by cell in order of first appearance, skipping warm-up trials.
    public static func of(_ records: [TrialRecord]) -> [CellTrials] {
        grouping(records).map { CellTrials(cell: $0.key, records: $0.members) }
    }

    /// The same groups without their rows.
    package static func grouping(_ records: [TrialRecord]) -> [(key: Cell, members: [TrialRecord])] {
        records.filter { $0.plan.pairing?.isWarmUp != true }.orderedGroups { Cell($0.plan) }
    }

    /// The operation kinds followed by their aggregate, or only the aggregate if there is one kind.
    public var operations: [String] {
        let kinds = records.flatMap(\.operations).map(\.kind).uniqued()
        return kinds.count > 1 ? kinds + [OperationRecord.all] : [OperationRecord.all]
    }

    /// A metric's value in each trial that has it; a nil `operation` selects the aggregate of all kinds.
    public func values(of metric: Metric, operation: String? = nil) -> [Metric.Value] {
        rows.compactMap { rows in
            rows.last { $0.operation.kind == operation ?? OperationRecord.all }.flatMap(metric.value(in:))
        }
    }

    /// A metric's numeric values; empty for a text metric.
    public func numbers(of metric: Metric, operation: String? = nil) -> [Double] {
        values(of: metric, operation: operation).compactMap {
            if case .number(let number) = $0 { number } else { nil }
        }
    }
}

extension [TrialRecord] {
    /// A gate's trials without those of the base and of warm-up blocks, as if they were those of a plain run.
    package var ofChange: [TrialRecord] {
        compactMap { record in
            guard let place = record.plan.pairing else { return record }
            var plain = record
            plain.plan.pairing = nil
            return place.arm == .b && !place.isWarmUp ? plain : nil
        }
    }
}
