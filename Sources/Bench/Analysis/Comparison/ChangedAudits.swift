import ProtocolKit
import Records

/// The simulator's costs of single operations that differ between two runs.
struct ChangedAudits {
    private(set) var cells: [SortedCell] = []
    private var equal = 0

    init(_ before: [CostAuditRecord], _ after: [CostAuditRecord]) {
        for old in before {
            let kind = old.expected.kind
            guard
                let new = after.first(where: {
                    ($0.variant, $0.nodes, $0.expected.kind) == (old.variant, old.nodes, kind)
                })
            else { continue }
            for ((name, a), (_, b)) in zip(Self.figures(of: old), Self.figures(of: new)) {
                guard let a, let b, let metric = Metric.named(name) else { continue }
                guard a != b else {
                    equal += 1
                    continue
                }
                let metrics = [ComparedMetric(metric, operation: kind)]
                cells.append(
                    SortedCell(
                        title: "\(old.variant), \(old.nodes) nodes, simulated", metrics: metrics, a: [[a]], b: [[b]],
                        control: [], soundness: TrialSoundness(), exact: metrics))
            }
        }
    }

    var notes: [String] { equal == 0 ? [] : ["\(equal) of \(equal + cells.count) exact costs of operations are equal"] }

    private static func figures(of audit: CostAuditRecord) -> [(String, Double?)] {
        [
            ("messages_per_op", audit.messages.map(Double.init)), ("syncs_per_op", audit.syncs.map(Double.init)),
            ("message_bytes_per_op", audit.messageBytes),
        ]
    }
}
