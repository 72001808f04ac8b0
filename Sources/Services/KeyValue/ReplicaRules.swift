import ProtocolKit
import Verification

/// Decides which writes the replicas of an eventually consistent store must keep.
struct ReplicaRules {
    private struct Answer: Hashable {
        let client: Int
        let time: UInt64
    }

    private static let spreadNanoseconds = ConvergenceTimes.spreadNanoseconds
    /// The time in which a write is expected to get a second copy.
    private static let copyNanoseconds = UInt64.milliseconds(500)

    private let faults: FaultTimes
    private let receipts: [Answer: StakeReceipt]
    private let clients: [UInt16: Int]

    /// - Parameter clients: the client of each session in the history.
    init(faults: FaultTimes, receipts: [StakeReceipt], clients: [UInt16: Int]) {
        self.clients = clients
        self.faults = faults
        self.receipts = Dictionary(receipts.map { (Answer(client: $0.client, time: $0.time), $0) }) { first, _ in first
        }
    }

    /// Whether a write must win over one that had ended before it. Otherwise replicas may order the two in any way.
    func follows(_ write: KeyValueOperation, _ earlier: KeyValueOperation) -> Bool {
        let start = earlier.returnedNanoseconds
        let end = write.invokedNanoseconds
        let firstCommand = faults.firstCommand ?? .max
        if faults.hasCalm(of: Self.spreadNanoseconds, from: start, to: min(end, firstCommand)) { return true }
        let nodes = [earlier, write].compactMap(node)
        if nodes.count == 2, nodes[0] == nodes[1] { return true }
        guard earlier.client == write.client else { return false }
        // Until the first fault, a client stays with its replica.
        let firstFault = min(firstCommand, faults.disturbances.first?.lowerBound ?? .max)
        if write.returnedNanoseconds < firstFault { return true }
        // A fault may have moved the client to a node that couldn't learn of its earlier write.
        let hasMoved = nodes.count == 2
        return hasMoved
            ? faults.hasCalm(of: Self.spreadNanoseconds, from: start, to: end) : end - start > Self.spreadNanoseconds
    }

    /// A node's crash may lose what it had acknowledged and not yet spread, and what other nodes had just passed to it.
    ///
    /// - Parameters:
    ///   - leavesValue: whether the key has kept an earlier value.
    ///   - sighting: when the last read began that found the write; 0 without one. No earlier crash has lost it.
    func crashExplains(lossOf write: KeyValueOperation, leavesValue: Bool, sighting: UInt64) -> Bool {
        let node = node(of: write)
        let answered = write.returnedNanoseconds
        let later = faults.crashes.filter { $0.span.upperBound >= write.invokedNanoseconds }
        // After it has outlasted its own node, any other may have been the one to hold it.
        let hasMoved = later.contains { $0.node == node && $0.span.upperBound < sighting }
        return later.contains { crash in
            guard crash.span.upperBound >= sighting else { return false }
            guard node == nil || node == crash.node || hasMoved else {
                let copied = answered + Self.copyNanoseconds
                return crash.span.lowerBound <= copied + faults.longestDelay(within: answered...copied)
            }
            let mayBeSlow = leavesValue || (node != nil && isAlone(crash))
            let calm = mayBeSlow ? Self.spreadNanoseconds : Self.copyNanoseconds
            return !faults.hasCalm(of: calm, from: answered, to: crash.span.lowerBound, at: node)
        }
    }

    /// Whether no other node has died with it. Only then may a lost key just have been slow to spread.
    private func isAlone(_ crash: FaultTimes.Crash) -> Bool {
        !faults.crashes.contains { other in
            let start = max(other.span.lowerBound, crash.span.lowerBound)
            let end = min(other.span.upperBound, crash.span.upperBound)
            return other.node != crash.node && start <= end + Self.copyNanoseconds
        }
    }

    /// Whether every node has lost one of the writes that test some fault. Then nothing shows that replicas catch up.
    func failsWholeTest(_ lost: [KeyValueOperation]) -> Bool {
        let losers = Self.nodesByTest(lost.compactMap(receipt))
        let all = Self.nodesByTest(Array(receipts.values))
        return losers.contains { test, nodes in nodes == all[test] }
    }

    private static func nodesByTest(_ receipts: [StakeReceipt]) -> [Int: Set<Int?>] {
        var nodes: [Int: Set<Int?>] = [:]
        for receipt in receipts {
            if let test = receipt.test { nodes[test, default: []].insert(receipt.node) }
        }
        return nodes
    }

    /// The node that has answered; nil unless the operation is a stake's.
    func node(of operation: KeyValueOperation) -> Int? { receipt(of: operation)?.node }

    private func receipt(of operation: KeyValueOperation) -> StakeReceipt? {
        clients[operation.client].flatMap { receipts[Answer(client: $0, time: operation.returnedNanoseconds)] }
    }
}
