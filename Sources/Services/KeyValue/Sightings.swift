import ProtocolKit
import Verification

/// When reads have last shown that some writes were in effect.
///
/// One read shows a put. A node that has lost its data lacks every key, so a delete shows only if all nodes lack its key.
struct Sightings {
    /// The nodes that lacked a key between two crashes, and when the first of those reads began.
    private struct Gap {
        var nodes: Set<Int> = []
        var start = UInt64.max
    }

    /// When the last read of each value began.
    private var values: [UInt64: UInt64] = [:]
    /// By key, and by the number of earlier crashes.
    private var gaps: [UInt32: [Int: Gap]] = [:]
    /// The number of crashes before each node's last answer.
    private var lastStretches: [Int: Int] = [:]

    /// - Parameter node: gives the node that has answered an operation, if that is known.
    init(
        of writes: [KeyValueOperation], in history: [KeyValueOperation], crashes: [FaultTimes.Crash],
        node: (KeyValueOperation) -> Int?
    ) {
        let written = Set(writes.compactMap(\.valueLeft)).subtracting([ValueIdentity.absent])
        for read in history where read.kind == .get && read.outcome == .ok && written.contains(read.result) {
            values[read.result] = max(values[read.result] ?? 0, read.invokedNanoseconds)
        }
        let deletes = writes.filter { $0.kind == .delete }.map { ($0.key, $0.returnedNanoseconds) }
        let deleted = Dictionary(deletes, uniquingKeysWith: max)
        guard !deleted.isEmpty else { return }
        for operation in history where operation.outcome == .ok {
            guard let node = node(operation) else { continue }
            let start = operation.invokedNanoseconds
            let stretch = crashes.count { $0.span.upperBound < start }
            lastStretches[node] = max(lastStretches[node] ?? 0, stretch)
            let lacksKey = operation.kind == .get && operation.result == ValueIdentity.absent
            guard lacksKey, start > deleted[operation.key] ?? .max else { continue }
            var gap = gaps[operation.key]?[stretch] ?? Gap()
            gap.nodes.insert(node)
            gap.start = min(gap.start, start)
            gaps[operation.key, default: [:]][stretch] = gap
        }
    }

    /// 0 if no read has shown the write.
    func latest(of write: KeyValueOperation) -> UInt64 {
        guard write.kind == .delete else { return write.valueLeft.flatMap { values[$0] } ?? 0 }
        let complete = (gaps[write.key] ?? [:]).filter { stretch, gap in
            // A node that is gone for good can't have brought the value back.
            lastStretches.allSatisfy { node, last in last < stretch || gap.nodes.contains(node) }
        }
        return complete.values.map(\.start).max() ?? 0
    }
}
