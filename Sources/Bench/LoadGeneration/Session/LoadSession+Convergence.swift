import Measurement
import ProtocolKit
import Records

// Eventual consistency allows any old value during the load, so only the state after it shows a dropped write.
extension LoadSession {
    /// How long replicas may take to converge, and the pause between two looks at them.
    private static let convergence = (limit: UInt64.seconds(10), pause: UInt64.milliseconds(250))
    private static let mostFailedPasses = 8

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
        let advice = insistsOnReads ? "" : ", because operations had kept failing; try a longer --duration"
        divergence = "the nodes' final states weren't compared" + advice
        readReplica(0, since: now, until: now + plan.pace.timeout(Self.convergence.limit))
    }

    /// Neighbouring clients read from neighbouring nodes, so each pass moves every key on to the next client.
    private func readReplica(_ pass: Int, since start: UInt64, until deadline: UInt64) {
        guard phase == .epilogue else { return }
        guard pass < min(plan.nodes, share.clients.count) else {
            return readRest(of: 0) { [unowned self] in compareReplicas(since: start, until: deadline) }
        }
        service.replicaPass = pass
        let count = service.prepare(.epilogue)
        if pass == 0, plan.isFromFile, plan.nodes > 1 { replicaReads = ReplicaReads(nodes: plan.nodes, keys: count) }
        read(count, retrying: true) { [unowned self] in
            guard !scripts.lacksAnswers else { return end(MonotonicClock.now()) }
            readReplica(pass + 1, since: start, until: deadline)
        }
    }

    /// Asks each node from this one on for the keys that it hasn't shown, through a client that reaches no other.
    ///
    /// - Parameter failures: the passes in a row that have brought no answer.
    private func readRest(of node: Int, failures: Int = 0, then done: @escaping () -> Void) {
        guard phase == .epilogue else { return }
        guard node < plan.nodes, let reads = replicaReads else { return done() }
        let open = reads.openKeys(of: node)
        guard !open.isEmpty, failures < Self.mostFailedPasses else { return readRest(of: node + 1, then: done) }
        let start = MonotonicClock.now()
        replicaReads?.askedNode = node
        driver.cut(node, from: (0..<plan.nodes).filter { $0 != node })
        scripts.run(count: service.prepare(.replicaReads(open, client: node)), mustSucceed: false, depth: 16) {
            [unowned self] _ in
            scripts.forgetFailures()
            driver.cut(node, from: [])
            replicaReads?.askedNode = nil
            let now = MonotonicClock.now()
            let hasAnswered = replicaReads?.answers(of: node) != reads.answers(of: node)
            let isSilent = now - start >= plan.timeoutNanoseconds
            let next = hasAnswered ? 0 : isSilent ? Self.mostFailedPasses : failures + 1
            loop.alarms.set(at: now + .milliseconds(20)) { [unowned self] _ in
                readRest(of: node, failures: next, then: done)
            }
        }
    }

    /// The running servers that answered no read in the last look. Others have their own check.
    var unreadNodes: Set<Int> { plan.subject.sharesServers ? replicaReads?.unreadNodes ?? [] : [] }

    private func compareReplicas(since start: UInt64, until deadline: UInt64) {
        let seenCrashes = stakes?.seenCrashes(gone: replicaReads?.unreadNodes ?? []) ?? []
        let faults = FaultTimes(of: strikes, nodes: plan.nodes, seenCrashes: seenCrashes)
        let found = withConvergingJudge {
            $0.divergence(
                ofReadsSince: start, faults: faults, receipts: stakes?.receipts ?? [], isReplicated: plan.nodes > 1)
        }
        let limit = Quantity.describe(nanoseconds: plan.pace.timeout(Self.convergence.limit))
        divergence = (found ?? replicaReads?.gap).map { "\(limit) after the load, \($0)" }
        let now = MonotonicClock.now()
        // A node that a command has restarted may still be on its way back.
        let awaitsNodes = !unreadNodes.isEmpty && plan.hasCommands && !hasRewritten && start < deadline
        guard divergence != nil || awaitsNodes else {
            divergence = hiddenRecovery(seenCrashes: seenCrashes)
            return divergence == nil ? rewriteKeys(at: now) : end(now)
        }
        guard start < deadline else { return end(now) }
        loop.alarms.set(at: now + Self.convergence.pause) { [unowned self] in readReplica(0, since: $0, until: deadline)
        }
    }

    private func hiddenRecovery(seenCrashes: [FaultTimes.Crash]) -> String? {
        Recoveries(of: strikes, nodes: plan.nodes, seenCrashes: seenCrashes, unread: replicaReads?.unreadNodes ?? [])
            .gap
    }

    private func withConvergingJudge<Value>(_ body: (any ConvergingJudge) -> Value?) -> Value? {
        history.lock.withLock { history.convergingJudge.flatMap(body) }
    }
}
