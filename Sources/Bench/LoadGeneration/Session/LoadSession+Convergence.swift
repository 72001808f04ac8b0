import Measurement
import ProtocolKit
import Records

// Eventual consistency allows any old value during the load, so only the state after it shows a dropped write.
extension LoadSession {
    /// How long replicas may take to converge, and the pause between two looks at them.
    private static let convergence = (limit: UInt64.seconds(10), pause: UInt64.milliseconds(250))

    /// Only other people's systems have a prefix for their keys. The simulator compares the replicas of ours.
    var comparesReplicas: Bool {
        share.generator == 0 && plan.workload.keyPrefix != nil && recording != .packed
            && withConvergingJudge { $0.awaitsConvergence } == true
    }

    /// Reads the final state from every node until the nodes agree on written values, and then ends the load.
    func awaitConvergence() {
        let now = MonotonicClock.now()
        guard comparesReplicas, !scripts.lacksAnswers, !isInterrupted else { return rewriteKeys(at: now) }
        guard plan.systemFile == nil || share.clients.count >= plan.nodes else {
            divergence = "not every node was read; use at least \(plan.nodes * plan.generators) clients"
            return end(now)
        }
        divergence = "the nodes' final states weren't compared"
        readReplica(0, since: now, until: now + plan.pace.timeout(Self.convergence.limit))
    }

    /// Neighbouring clients read from neighbouring nodes, so each pass moves every key on to the next client.
    private func readReplica(_ pass: Int, since start: UInt64, until deadline: UInt64) {
        guard phase == .epilogue else { return }
        guard pass < min(plan.nodes, share.clients.count) else { return compareReplicas(since: start, until: deadline) }
        if pass == 0, plan.isFromFile, plan.subject.sharesServers { unreadNodes = Set(0..<plan.nodes) }
        service.replicaPass = pass
        read(service.prepare(.epilogue), retrying: true) { [unowned self] in
            guard !scripts.lacksAnswers else { return end(MonotonicClock.now()) }
            readReplica(pass + 1, since: start, until: deadline)
        }
    }

    func noteFinalRead(at node: Int32) {
        if node == AnswerLog.unknown { unreadNodes = [] } else { unreadNodes.remove(Int(node)) }
    }

    private func compareReplicas(since start: UInt64, until deadline: UInt64) {
        let faults = FaultTimes(of: strikes, nodes: plan.nodes, seenCrashes: stakes?.seenCrashes ?? [])
        let found = withConvergingJudge {
            $0.divergence(
                ofReadsSince: start, faults: faults, receipts: stakes?.receipts ?? [], isReplicated: plan.nodes > 1)
        }
        let limit = Quantity.describe(nanoseconds: plan.pace.timeout(Self.convergence.limit))
        divergence = found.map { "\(limit) after the load, \($0)" }
        let now = MonotonicClock.now()
        // A node that a command has restarted may still be on its way back.
        let awaitsNodes = !unreadNodes.isEmpty && plan.hasCommands && !hasRewritten && start < deadline
        guard divergence != nil || awaitsNodes else { return rewriteKeys(at: now) }
        guard start < deadline else { return end(now) }
        loop.alarms.set(at: now + Self.convergence.pause) { [unowned self] in readReplica(0, since: $0, until: deadline)
        }
    }

    private func withConvergingJudge<Value>(_ body: (any ConvergingJudge) -> Value?) -> Value? {
        history.lock.withLock { history.convergingJudge.flatMap(body) }
    }
}
