import Measurement
import ProtocolKit
import Records

// A fault may cost one node what the others keep. So the final reads of a real system are repeated through each node.
extension LoadSession {
    /// Follows the epilogue. Replicas that may lag are compared later instead.
    func readThroughEachNode(then done: @escaping () -> Void) {
        let hasState = service.readsKeys || (plan.isFromFile && service.doubtingJudge != nil)
        let isDue = plan.workload.keyPrefix != nil && !plan.faults.isEmpty && hasState && !comparesReplicas
        guard isDue, plan.isJudged, share.generator == 0, insistsOnReads else { return done() }
        repeatEpilogue(pass: 1, then: done)
    }

    /// Neighbouring clients read from neighbouring nodes, so each pass moves every read on to the next client.
    private func repeatEpilogue(pass: Int, then done: @escaping () -> Void) {
        service.replicaPass = nil
        guard phase == .epilogue, !scripts.lacksAnswers, !isInterrupted, plan.nodes > 1 else { return done() }
        // A write without an answer may take effect between two passes. So the first node must show it again.
        guard pass < plan.nodes else { return read(service.prepare(.epilogue), retrying: true, then: done) }
        let goOn = { [unowned self] in repeatEpilogue(pass: pass + 1, then: done) }
        guard pass < share.clients.count else { return readThrough(nodeWithoutClient: pass, then: goOn) }
        service.replicaPass = pass
        read(service.prepare(.epilogue), retrying: true, then: goOn)
    }

    /// Cuts the first client off from all other nodes. The node may be down, or serve no reads.
    private func readThrough(nodeWithoutClient node: Int, then done: @escaping () -> Void) {
        let places = Array(0..<service.prepare(.epilogue))
        guard !places.isEmpty else { return done() }
        driver.cut(0, from: (0..<plan.nodes).filter { $0 != node })
        let finish = { [unowned self] in
            scripts.forgetFailures()
            driver.cut(0, from: [])
            done()
        }
        scripts.run(count: service.prepare(.replicaReads([0], client: 0)), mustSucceed: false) { [unowned self] _ in
            guard phase == .epilogue, !scripts.lacksAnswers else { return finish() }
            let count = service.prepare(.replicaReads(places, client: 0))
            scripts.run(count: count, mustSucceed: false, depth: 16) { _ in finish() }
        }
    }
}
