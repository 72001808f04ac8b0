import ProtocolKit
import Testing

@testable import Consensus

@Suite("Zab: election and discovery")
struct ZabElectionTests {
    private func established(_ histories: [(accepted: UInt32, current: UInt32, history: [Zxid])]) -> SteppedEnsemble {
        let ensemble = SteppedEnsemble(histories.count)
        for (id, disk) in histories.enumerated() {
            ensemble.prepare(id, accepted: disk.accepted, current: disk.current, history: disk.history)
        }
        ensemble.establish()
        return ensemble
    }

    @Test("equal histories: the highest number leads, and all follow")
    func equal() {
        let ensemble = established([(0, 0, []), (0, 0, []), (0, 0, [])])
        #expect(ensemble.leader == 2)
        #expect(ensemble.nodes.allSatisfy { $0?.phase == .broadcast && $0?.currentEpoch == Epoch(1) })
    }

    @Test("elections compare history epoch, then last zxid, then process number")
    func latest() {
        #expect(established([(2, 2, .run(2, 1...1)), (2, 1, .run(1, 1...9)), (2, 1, .run(1, 1...9))]).leader == 0)
        #expect(established([(1, 1, .run(1, 1...2)), (1, 1, .run(1, 1...3)), (1, 1, .run(1, 1...2))]).leader == 1)
    }

    @Test("an epoch that was only accepted says nothing of the history")
    func acceptedApart() {
        let ensemble = established([(7, 1, .run(1, 1...1)), (1, 1, .run(1, 1...2)), (1, 1, .run(1, 1...2))])
        // A leader that a quorum follows before it hears of epoch 7 gives way first.
        ensemble.wait(4 * ensemble.options.electionTimeout)
        #expect(ensemble.leader == 2)
        #expect(ensemble.nodes.allSatisfy { $0?.currentEpoch == Epoch(8) && $0?.acceptedEpoch == Epoch(8) })
        #expect(ensemble.history(0) == .run(1, 1...2))
    }

    @Test("a process that starts late follows the existing leader")
    func late() {
        let ensemble = SteppedEnsemble()
        ensemble.establish([0, 1])
        #expect(ensemble.leader == 1)
        ensemble.start(2)
        ensemble.settle()
        #expect(ensemble.nodes[2]?.replica.leader == NodeID(1))
        ensemble.wait(ensemble.options.electionTimeout)
        #expect(ensemble.isServing(2) && ensemble.nodes[2]?.currentEpoch == Epoch(1))
    }

    @Test("a leader without a quorum steps down and doesn't answer uncommitted writes")
    func alone() {
        let ensemble = SteppedEnsemble.established()
        ensemble.kill(0)
        ensemble.kill(1)
        ensemble.request(.put(key: "a", value: "1"), at: 2)
        ensemble.wait(2 * ensemble.options.electionTimeout)
        #expect(ensemble.nodes[2]?.role == .looking)
        #expect(ensemble.answers(at: 2).isEmpty && ensemble.isEnded(at: 2))
        ensemble.request(.get(key: "a"), at: 2, on: 5)
        #expect(ensemble.answers(at: 2, on: 5) == [.refusal(.noLeader)])
    }

    @Test("followers that don't hear from their leader elect another, in a later epoch")
    func succession() {
        let ensemble = SteppedEnsemble.established()
        ensemble.submit(.put(key: "a", value: "1"), at: 2)
        ensemble.kill(2)
        ensemble.wait(3 * ensemble.options.electionTimeout)
        #expect(ensemble.leader == 1)
        #expect(ensemble.nodes[1]?.currentEpoch == Epoch(2))
        #expect(ensemble.history(0) == .run(1, 1...1))
    }

    @Test("a broken connection to the leader shortens the wait")
    func connectionLost() {
        let ensemble = SteppedEnsemble.established()
        ensemble.kill(2)
        ensemble.step(0, .linkDown(NodeID(2)))
        ensemble.step(1, .linkDown(NodeID(2)))
        ensemble.wait(5 * ensemble.options.heartbeatInterval)
        #expect(ensemble.leader == 1)
    }

    @Test("lost notifications are resent")
    func lossy() {
        let ensemble = SteppedEnsemble()
        ensemble.start(0, 1, 2)
        var count = 0
        let loses: (SteppedEnsemble.Envelope) -> Bool = { _ in
            count += 1
            return count % 3 == 0
        }
        ensemble.settle(losing: loses)
        ensemble.wait(20 * ensemble.options.electionTimeout, losing: loses)
        ensemble.wait(3 * ensemble.options.electionTimeout)
        #expect(ensemble.leader != nil)
        #expect(ensemble.nodes.allSatisfy { $0?.phase == .broadcast })
    }

    // MARK: Discovery

    @Test("ACK-E leaves when the accepted epoch is durable, and not before")
    func acceptedEpochDurable() {
        let ensemble = SteppedEnsemble()
        ensemble.slowDisk(0)
        ensemble.start(0, 2)
        ensemble.settle()
        ensemble.wait(4 * ensemble.options.heartbeatInterval)
        #expect(ensemble.nodes[0]?.acceptedEpoch == Epoch(1))
        func accepted() -> Bool {
            ensemble.sent.contains { if case .epochAccepted = $0.message { $0.from == NodeID(0) } else { false } }
        }
        #expect(!accepted())
        ensemble.sync(0)
        #expect(accepted())
    }

    @Test("a follower with a later accepted epoch forces the leader to start a new one")
    func noEarlierEpoch() {
        let ensemble = SteppedEnsemble()
        ensemble.establish([0, 2])
        #expect(ensemble.leader == 2)
        ensemble.prepare(1, accepted: 6, current: 0, history: [])
        ensemble.start(1)
        ensemble.settle()
        ensemble.wait(4 * ensemble.options.electionTimeout)
        #expect(ensemble.leader == 2)
        #expect(ensemble.nodes.allSatisfy { $0?.currentEpoch == Epoch(7) && $0?.phase == .broadcast })
    }

    @Test("a leader that finds a later history in its quorum gives up")
    func laterHistory() {
        let ensemble = SteppedEnsemble()
        ensemble.prepare(1, accepted: 1, current: 1, history: .run(1, 1...3))
        ensemble.prepare(2, accepted: 1, current: 1, history: .run(1, 1...1))
        ensemble.start(1, 2)
        // Both take part in an election by votes that say nothing of their histories.
        for (id, other) in [(1, 2), (2, 1)] as [(Int, UInt32)] {
            let vote = Vote(epoch: Epoch(9), zxid: .zero, candidate: NodeID(2))
            let notification = ZabMessage.notification(round: 5, role: .looking, vote: vote)
            _ = ensemble.takeNetwork()
            ensemble.step(id, .message(notification, from: NodeID(other)))
            ensemble.step(id, .message(notification, from: NodeID(0)))
        }
        #expect(ensemble.nodes[2]?.role == .leading && ensemble.nodes[1]?.replica.leader == NodeID(2))
        ensemble.settle()
        #expect(ensemble.nodes[2]?.phase != .broadcast)
        ensemble.wait(4 * ensemble.options.electionTimeout)
        #expect(ensemble.leader == 1)
        #expect(ensemble.history(2) == .run(1, 1...3))
    }

    @Test("an accepted epoch outlives a crash: the next leader's is later")
    func acceptedEpochRecovered() {
        let ensemble = SteppedEnsemble()
        ensemble.start(0, 2)
        ensemble.settle()
        // The leader's NEWEPOCH comes; nothing more.
        ensemble.wait(4 * ensemble.options.heartbeatInterval) {
            if case .epochAccepted = $0.message { true } else { false }
        }
        #expect(ensemble.nodes[0]?.acceptedEpoch == Epoch(1))
        ensemble.kill(0)
        ensemble.kill(2)
        ensemble.establish([0, 1])
        #expect(ensemble.leader == 1)
        #expect(ensemble.nodes[1]?.currentEpoch == Epoch(2))
    }

    // MARK: Replaced disks

    @Test("a process whose disk was replaced gets the history, and counts once all others have forgotten the old one")
    func replaced() {
        let ensemble = SteppedEnsemble.established()
        ensemble.submit(.put(key: "a", value: "1"), at: 2)
        ensemble.kill(0)
        ensemble.disks[0] = SteppedDisk()
        ensemble.start(0, isReplacement: true)
        ensemble.settle()
        #expect(ensemble.nodes[0]?.isReplacement == true)
        ensemble.wait(2 * ensemble.options.electionTimeout)
        #expect(ensemble.isServing(0) && ensemble.history(0) == .run(1, 1...1))
        #expect(ensemble.nodes[0]?.isReplacement == false)
        ensemble.kill(1)
        ensemble.submit(.put(key: "a", value: "2"), at: 2, on: 9)
        #expect(ensemble.answers(at: 2, on: 9) == [.ordered(.done, .z(1, 2))])
    }

    @Test("a process whose disk was replaced doesn't count towards a quorum until it is readmitted")
    func replacedUncounted() {
        let ensemble = SteppedEnsemble.established()
        ensemble.submit(.put(key: "a", value: "1"), at: 2)
        // The write may be on servers 1 and 2 only, had 0 been slow; 0 loses its disk, and 2 is gone.
        ensemble.kill(0)
        ensemble.kill(2)
        ensemble.disks[0] = SteppedDisk()
        ensemble.start(0, isReplacement: true)
        ensemble.settle()
        ensemble.wait(6 * ensemble.options.electionTimeout)
        #expect(ensemble.leader == nil)
        ensemble.start(2)
        ensemble.settle()
        ensemble.wait(6 * ensemble.options.electionTimeout)
        #expect(ensemble.leader != nil)
        #expect(ensemble.nodes.allSatisfy { $0?.phase == .broadcast && $0?.isReplacement == false })
    }
}
