import ProtocolKit

/// Finds out when nodes stop serving and come back, by reading through each node's own client.
///
/// A node that is paused or cut off must keep its writes. So only one that refuses connections has crashed.
/// It is confined to the load's loop.
final class NodeWatch {
    /// How a read has ended.
    enum Outcome {
        /// The node is nil if the driver doesn't say.
        case answered(by: Int?)
        case failed
    }

    typealias Read = (_ client: Int, _ then: @escaping (Outcome, _ now: UInt64) -> Void) -> Void
    typealias SetAlarm = (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void
    /// Counts the connections that a node has refused to any client.
    typealias Refusals = (_ node: Int) -> UInt64

    private struct Node {
        /// Nil before its first read has ended.
        var serves: Bool?
        /// When the latest read was sent that it has answered, and how long that took.
        var latest: UInt64
        var latency: UInt64 = 0
        /// When the read was sent that is under way.
        var asked: UInt64?
        /// When it has stopped serving, if a read has failed or is overdue since its last answer.
        var loss: ClosedRange<UInt64>?
        /// When the first of those reads has failed.
        var failure: UInt64?
        var hasCrashed = false
        var refusals: UInt64 = 0
    }

    private static let pause = UInt64.milliseconds(100)
    private static let leastPatience = UInt64.milliseconds(250)
    /// How long clients may need after a failed read to connect to its node again.
    private static let reconnection = UInt64.seconds(1)

    /// Called when a node stops serving.
    var onLoss: (_ now: UInt64) -> Void = { _ in }
    /// Called when it serves again.
    var onReturn: (_ now: UInt64) -> Void = { _ in }
    private let read: Read
    private let refusals: Refusals
    private let setAlarm: SetAlarm
    private var nodes: [Node]
    private var certainCrashes: [FaultTimes.Crash] = []
    private var isStopped = false

    init(
        nodes count: Int, at now: UInt64, read: @escaping Read, refusals: @escaping Refusals,
        setAlarm: @escaping SetAlarm
    ) {
        self.read = read
        self.refusals = refusals
        self.setAlarm = setAlarm
        nodes = (0..<count).map { Node(latest: now, refusals: refusals($0)) }
        for node in nodes.indices { ask(node, at: now) }
        countRefusals(at: now)
    }

    /// - Parameter gone: the nodes that answer nothing at the end. Their writes are lost like those of dead ones.
    func crashes(gone: Set<Int>) -> [FaultTimes.Crash] {
        let silent = nodes.indices.filter { gone.contains($0) && !nodes[$0].hasCrashed }
        return certainCrashes + silent.compactMap { node in nodes[node].loss.map { .init(of: node, in: $0) } }
    }

    func stop() {
        isStopped = true
        onLoss = { _ in }
        onReturn = { _ in }
    }

    private func ask(_ node: Int, at sent: UInt64) {
        guard !isStopped else { return }
        nodes[node].asked = sent
        setAlarm(sent + max(Self.leastPatience, 4 * nodes[node].latency)) { [self] now in
            if nodes[node].asked == sent, nodes[node].serves != false { noteLoss(of: node, at: now) }
        }
        read(node) { [self] outcome, now in
            note(outcome, of: node, sent: sent, at: now)
            setAlarm(now + Self.pause) { [self] in ask(node, at: $0) }
        }
    }

    private func note(_ outcome: Outcome, of node: Int, sent: UInt64, at now: UInt64) {
        noteRefusals(of: node, at: now)
        let before = nodes[node]
        nodes[node].asked = nil
        nodes[node].serves = false
        if case .answered(let other) = outcome {
            if other == nil || other == node {
                nodes[node] = Node(serves: true, latest: sent, latency: now - sent, refusals: before.refusals)
                if before.serves == false || before.loss != nil { onReturn(now) }
                return
            }
            // Some nodes never serve their clients themselves.
            guard before.serves == true else { return }
        }
        guard before.serves != false else { return }
        nodes[node].failure = now
        noteLoss(of: node, at: now)
    }

    private func noteLoss(of node: Int, at now: UInt64) {
        guard nodes[node].loss == nil else { return }
        nodes[node].loss = nodes[node].latest...now
        onLoss(now)
    }

    private func countRefusals(at now: UInt64) {
        guard !isStopped else { return }
        for node in nodes.indices { noteRefusals(of: node, at: now) }
        setAlarm(now + Self.pause) { [self] in countRefusals(at: $0) }
    }

    private func noteRefusals(of node: Int, at now: UInt64) {
        let before = nodes[node]
        nodes[node].refusals = refusals(node)
        guard nodes[node].refusals > before.refusals, !before.hasCrashed else { return }
        nodes[node].hasCrashed = true
        // Clients avoid a silent node for long. It may have run again in between.
        if before.serves == false, now > (before.failure ?? 0) + Self.reconnection {
            nodes[node].latest = now - min(now, Self.pause)
            nodes[node].loss = nil
        }
        noteLoss(of: node, at: now)
        if let loss = nodes[node].loss { certainCrashes.append(FaultTimes.Crash(of: node, in: loss)) }
    }
}
