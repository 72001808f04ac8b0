import Measurement
import ProtocolKit

/// The cost of one kind of operation in a simulation without faults, beside the paper's.
public struct CostAuditRecord: Sendable, Codable, Hashable {
    /// The system with its options.
    public var variant: String
    /// The number of nodes.
    public var nodes: Int
    /// The costs according to the paper.
    public var expected: OperationCost
    /// Message delays from request to reply; nil if no operation was seen or it waited for a timer.
    public var messageDelays: Int?
    /// Messages between nodes; nil if no operation was seen.
    public var messages: Int?
    /// Syncs on the critical path, one after the other.
    public var syncDelays: Int?
    /// Syncs on all disks.
    public var syncs: Int?
    /// Bytes between nodes for each operation, frames included, on average; nil if none was seen or counted.
    public var messageBytes: Double?
    /// Bytes to and from the client for each operation, on average; nil if none was seen or counted.
    public var clientBytes: Double?
    /// Bytes that the nodes' steps allocate for an operation, the median of those seen; nil if nothing counts them.
    public var allocatedBytes: Double?
    /// The number of audited operations.
    public var samples: Int
    /// Whether every operation seen cost exactly what the paper says.
    public var isEqual: Bool

    /// Creates an audit record, setting `isEqual` if all counts match the expected cost.
    public init(
        variant: String, nodes: Int, expected: OperationCost, messageDelays: Int?, messages: Int?, syncDelays: Int?,
        syncs: Int?, samples: Int
    ) {
        self.variant = variant
        self.nodes = nodes
        self.expected = expected
        self.messageDelays = messageDelays
        self.messages = messages
        self.syncDelays = syncDelays
        self.syncs = syncs
        self.samples = samples
        isEqual =
            samples > 0 && messageDelays == expected.messageDelays && messages == expected.messages
            && syncDelays == expected.syncDelays && syncs == expected.syncs
    }

    /// The cluster sizes to audit, if the system supports them.
    public static let nodeCounts = [3, 5, 7]
}

/// Formats the audits of several systems.
public enum AuditTable {
    /// The headings of ``rows(of:)``.
    public static let titles = [
        "system", "nodes", "operation", "message delays", "messages", "sync delays", "syncs", "samples", "equal",
    ]

    /// Returns the rows, merging kinds with equal costs and showing both values for a mismatch with the paper.
    public static func rows(of audits: [CostAuditRecord]) -> [[String]] {
        var rows: [[String]] = []
        var kinds: [[String]] = []
        for audit in audits {
            let row = cells(audit)
            if let last = rows.last, last[0] == row[0], Array(last[1...1] + last[3...]) == Array(row[1...1] + row[3...])
            {
                kinds[kinds.count - 1].append(audit.expected.kind)
            } else {
                rows.append(row)
                kinds.append([audit.expected.kind])
            }
        }
        for place in rows.indices { rows[place][2] = kinds[place].joined(separator: ", ") }
        return rows
    }

    private static func cells(_ audit: CostAuditRecord) -> [String] {
        func figure(_ measured: Int?, _ expected: Int) -> String {
            let seen = measured.map(String.init) ?? "none"
            guard measured != expected else { return seen }
            return "\(seen), not \(expected)"
        }
        return [
            audit.variant, "\(audit.nodes)", audit.expected.kind,
            figure(audit.messageDelays, audit.expected.messageDelays), figure(audit.messages, audit.expected.messages),
            figure(audit.syncDelays, audit.expected.syncDelays), figure(audit.syncs, audit.expected.syncs),
            "\(audit.samples)",
            audit.isEqual ? "yes" : "NO",
        ]
    }

    /// The table as text.
    public static func text(of audits: [CostAuditRecord]) -> String {
        TextTable(header: titles, rows: rows(of: audits)).text
    }

    /// One sentence: how many rows, and how many differ.
    public static func sentence(of audits: [CostAuditRecord]) -> String {
        let wrong = audits.count { !$0.isEqual }
        let all = "\(audits.count) \(audits.count == 1 ? "cost" : "costs") audited"
        return wrong == 0 ? "\(all): all as the papers say, exactly" : "\(all): \(wrong) differ from the papers"
    }
}
