import ProtocolKit
import Records

/// Collects elections and snapshots from the `INFO` of our nodes, over all their starts.
struct NodeTally {
    /// The most snapshots that a node lists.
    private static let listedSnapshots = 256

    /// The latest facts of each start of each node.
    private var latest: [String: [String: String]] = [:]
    private var before: [UInt64]?
    private var after: [UInt64]?

    mutating func note(_ all: [[String: String]?]) {
        for case let facts? in all { latest["\(facts["node"] ?? "") \(facts["run_id"] ?? "")"] = facts }
    }

    private var counts: [UInt64] {
        [ProtocolEvent.leaderElected, .leaderSteppedDown].map { event in
            latest.values.reduce(0) { $0 &+ ($1["event_\(event)"].flatMap { UInt64($0) } ?? 0) }
        }
    }

    /// - Parameter isComplete: whether all running nodes have just answered.
    mutating func begin(isComplete: Bool) { before = isComplete ? counts : nil }

    mutating func end(isComplete: Bool) {
        // An election that was seen has happened, but a silent node may have won one that wasn't seen.
        after = isComplete || counts != before ? counts : nil
    }

    var extras: [String: Double] {
        guard let before, let after else { return [:] }
        return ["elections": Double(after[0] &- before[0]), "leader_step_downs": Double(after[1] &- before[1])]
    }

    /// The snapshots of all nodes; empty if a node has forgotten some that ended after the given time.
    func snapshots(endingAfter start: UInt64) -> [(span: Range<UInt64>, bytes: Int)] {
        var all: [(span: Range<UInt64>, bytes: Int)] = []
        for facts in latest.values {
            let own = (facts["snapshot_spans"] ?? "").split(separator: ",").map { words in
                words.split(separator: "/").compactMap { UInt64($0) }
            }.filter { $0.count == 3 && $0[0] <= $0[1] }
            if own.count >= Self.listedSnapshots, own[0][1] >= start { return [] }
            all += own.map { ($0[0]..<$0[1], Int(clamping: $0[2])) }
        }
        return all
    }
}
