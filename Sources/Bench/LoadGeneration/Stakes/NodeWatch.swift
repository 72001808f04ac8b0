import ProtocolKit

/// Finds out when nodes stop serving and come back, by reading through each node's own client.
///
/// A crash and a pause look alike to a client, so both count as crashes. It is confined to the load's loop.
final class NodeWatch {
    /// How a read has ended.
    enum Outcome {
        /// The node is nil if the driver doesn't say.
        case answered(by: Int?)
        case failed
    }

    typealias Read = (_ client: Int, _ then: @escaping (Outcome, _ now: UInt64) -> Void) -> Void
    typealias SetAlarm = (_ due: UInt64, @escaping (_ now: UInt64) -> Void) -> Void

    private struct Node {
        /// Nil before its first read has ended.
        var serves: Bool?
        /// When the latest read was sent that it has answered, and how long that took.
        var latest: UInt64
        var latency: UInt64 = 0
        /// When the read was sent that is under way.
        var asked: UInt64?
        /// The crash that this read suggests, once it is overdue.
        var suspected: FaultTimes.Crash?
    }

    private static let pause = UInt64.milliseconds(100)
    private static let leastPatience = UInt64.milliseconds(250)

    /// Called when a node stops serving.
    var onLoss: (_ now: UInt64) -> Void = { _ in }
    /// Called when it serves again.
    var onReturn: (_ now: UInt64) -> Void = { _ in }
    private let read: Read
    private let setAlarm: SetAlarm
    private var nodes: [Node]
    private var ended: [FaultTimes.Crash] = []
    private var isStopped = false

    init(nodes count: Int, at now: UInt64, read: @escaping Read, setAlarm: @escaping SetAlarm) {
        self.read = read
        self.setAlarm = setAlarm
        nodes = Array(repeating: Node(latest: now), count: count)
        for node in nodes.indices { ask(node, at: now) }
    }

    var crashes: [FaultTimes.Crash] { ended + nodes.compactMap(\.suspected) }

    func stop() {
        isStopped = true
        onLoss = { _ in }
        onReturn = { _ in }
    }

    private func ask(_ node: Int, at sent: UInt64) {
        guard !isStopped else { return }
        nodes[node].asked = sent
        setAlarm(sent + max(Self.leastPatience, 4 * nodes[node].latency)) { [self] now in
            guard nodes[node].asked == sent, nodes[node].serves != false else { return }
            nodes[node].suspected = FaultTimes.Crash(of: node, in: nodes[node].latest...now)
            onLoss(now)
        }
        read(node) { [self] outcome, now in
            note(outcome, of: node, sent: sent, at: now)
            setAlarm(now + Self.pause) { [self] in ask(node, at: $0) }
        }
    }

    private func note(_ outcome: Outcome, of node: Int, sent: UInt64, at now: UInt64) {
        let before = nodes[node]
        nodes[node].asked = nil
        nodes[node].suspected = nil
        nodes[node].serves = false
        if case .answered(let other) = outcome {
            if other == nil || other == node {
                nodes[node] = Node(serves: true, latest: sent, latency: now - sent)
                if before.serves == false || before.suspected != nil { onReturn(now) }
                return
            }
            // Some nodes never serve their clients themselves.
            guard before.serves == true else { return }
        }
        guard before.serves != false else { return }
        ended.append(before.suspected ?? FaultTimes.Crash(of: node, in: before.latest...now))
        if before.suspected == nil { onLoss(now) }
    }
}
