import KeyValue
import ByteCoding
import ProtocolKit
import Simulation
import Testing

@testable import Consensus

/// Exposes planted faults with hand-written schedules, which the correct protocol passes.
@Suite("Zab's planted faults")
struct ZabMutationTests {
    private func ensemble(_ mutation: ZabMutation?, reads: ZabReads = .local) -> SteppedEnsemble {
        var options = ZabOptions()
        options.mutation = mutation
        options.reads = reads
        return SteppedEnsemble(options: options)
    }

    @Test(
        "a read that doesn't wait for its connection's write misses it",
        arguments: [nil, ZabMutation.readOvertakesWrite], 0..<3)
    func readOvertakesWrite(mutation: ZabMutation?, server: Int) {
        let ensemble = ensemble(mutation)
        ensemble.establish()
        ensemble.request(.put(key: "a", value: "1"), at: server)
        ensemble.submit(.get(key: "a"), at: server)
        let read: OrderedResponse<KeyValueResponse> =
            mutation == nil ? .ordered(.value("1"), .z(1, 1)) : .ordered(.absent, .zero)
        #expect(ensemble.answers(at: server).count == 2)
        #expect(ensemble.answers(at: server).contains(read))
    }

    @Test(
        "a deposed leader that skips the quorum check answers a sync read with stale data",
        arguments: [nil, ZabMutation.syncWithoutQuorum])
    func syncWithoutQuorum(mutation: ZabMutation?) {
        let ensemble = ensemble(mutation, reads: .sync)
        ensemble.establish()
        // The leader is cut off, and still hasn't noticed by the time the others commit a write.
        _ = ensemble.pauseTimers(2)
        ensemble.wait(3 * ensemble.options.electionTimeout) { $0.from == NodeID(2) || $0.to == NodeID(2) }
        ensemble.request(.put(key: "a", value: "1"), at: 1)
        ensemble.settle { $0.from == NodeID(2) || $0.to == NodeID(2) }
        #expect(ensemble.answers(at: 1) == [.ordered(.done, .z(2, 1))])
        ensemble.submit(.get(key: "a"), at: 2)
        #expect(ensemble.answers(at: 2) == (mutation == nil ? [] : [.ordered(.absent, .zero)]))
    }

    @Test(
        "a history that was acknowledged before it was durable is committed, and lost",
        arguments: [nil, ZabMutation.acknowledgeNewLeaderEarly])
    func acknowledgeNewLeaderEarly(mutation: ZabMutation?) {
        let ensemble = ensemble(mutation)
        ensemble.prepare(0, accepted: 1, current: 1, history: .run(1, 1...1))
        ensemble.prepare(2, accepted: 1, current: 1, history: .run(1, 1...4))
        ensemble.start(0, 2)
        ensemble.settle()
        // The disk of server 0 becomes slow when it has accepted the epoch.
        ensemble.wait(4 * ensemble.options.heartbeatInterval) { envelope in
            if case .synchronise = envelope.message { true } else { false }
        }
        ensemble.slowDisk(0)
        ensemble.wait(2 * ensemble.options.heartbeatInterval)
        #expect(ensemble.history(0) == .run(1, 1...4))
        #expect(ensemble.leader == (mutation == nil ? nil : 2))

        var safety = ZabOnePrimary<KeyValueStore>()
        #expect(safety.check(ensemble.nodes, changed: 2) == nil)
        ensemble.kill(0)
        ensemble.kill(2)
        ensemble.slowDisk(0, false)
        ensemble.establish([0, 1])
        #expect(ensemble.leader == 0 && ensemble.history(0) == .run(1, 1...1))
        #expect((safety.check(ensemble.nodes, changed: 0) != nil) == (mutation != nil))
    }

    @Test("a client sees an older state if a lagging server serves it", arguments: [nil, ZabMutation.serveClientAhead])
    func serveClientAhead(mutation: ZabMutation?) {
        let ensemble = ensemble(mutation)
        ensemble.establish()
        ensemble.request(.put(key: "a", value: "1"), at: 2)
        // Server 0 hears nothing of it.
        ensemble.settle { $0.to == NodeID(0) }
        #expect(ensemble.answers(at: 2) == [.ordered(.done, .z(1, 1))])
        ensemble.request(.get(key: "a"), at: 0, after: .z(1, 1))
        #expect(ensemble.answers(at: 0) == [mutation == nil ? .behind(.zero) : .ordered(.absent, .zero)])
    }
}
