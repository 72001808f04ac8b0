import ByteCoding
import ProtocolKit
import Testing

@testable import Consensus

@Suite("Zab: synchronisation and recovery")
struct ZabSynchronisationTests {
    /// Servers that haven't started; server 0 has transactions 1.3 to 1.`last`, which the others lack.
    private func diverged(through last: UInt64) -> SteppedEnsemble {
        let ensemble = SteppedEnsemble()
        ensemble.prepare(0, accepted: 1, current: 1, history: .run(1, 1...last))
        for id in 1...2 { ensemble.prepare(id, accepted: 2, current: 2, history: .run(1, 1...2) + .run(2, 1...2)) }
        return ensemble
    }

    private func synchronisations(
        _ ensemble: SteppedEnsemble, to id: UInt32
    ) -> [(bond: Bond, kind: Synchronisation, point: HistoryPoint)] {
        ensemble.sent.compactMap {
            if $0.to == NodeID(id), case .synchronise(let bond, let kind, let point) = $0.message {
                (bond, kind, point)
            } else {
                nil
            }
        }
    }

    @Test("DIFF: a lagging follower receives its missing transactions")
    func diff() {
        let ensemble = SteppedEnsemble()
        ensemble.prepare(0, accepted: 1, current: 1, history: .run(1, 1...3))
        ensemble.prepare(1, accepted: 1, current: 1, history: .run(1, 1...5))
        ensemble.prepare(2, accepted: 1, current: 1, history: .run(1, 1...5))
        ensemble.establish()
        #expect(ensemble.leader == 2)
        let points = synchronisations(ensemble, to: 0)
        #expect(points.first?.kind == .diff)
        #expect(points.first?.point == HistoryPoint(index: LogIndex(3), zxid: .z(1, 3)))
        let told = ensemble.sent.compactMap { envelope -> [LogIndex]? in
            guard envelope.to == NodeID(0), case .propose(let message) = envelope.message else { return nil }
            return message.transactions.map(\.index)
        }
        #expect(told.joined().elementsEqual([LogIndex(4), LogIndex(5)]))
        #expect(ensemble.history(0) == .run(1, 1...5))
        // All of the leader's initial history is committed with its establishment.
        #expect(ensemble.nodes.allSatisfy { $0?.replica.lastApplied == LogIndex(5) })
    }

    @Test("TRUNC: transactions that the leader lacks are removed from memory and disk")
    func truncation() {
        let ensemble = diverged(through: 6)
        ensemble.establish()
        #expect(ensemble.leader == 2)
        let points = synchronisations(ensemble, to: 0)
        #expect(points.map { $0.kind }.prefix(2) == [.truncate, .diff])
        #expect(points.allSatisfy { $0.point == HistoryPoint(index: LogIndex(2), zxid: .z(1, 2)) })
        let expected: [Zxid] = .run(1, 1...2) + .run(2, 1...2)
        #expect((0..<3).allSatisfy { ensemble.history($0) == expected })
        ensemble.kill(0)
        ensemble.start(0)
        #expect(ensemble.history(0) == expected)
    }

    @Test("a synchronised follower answers a repeated TRUNC with its history's end and removes nothing")
    func lateWord() throws {
        let ensemble = diverged(through: 6)
        ensemble.establish()
        let truncation = try #require(synchronisations(ensemble, to: 0).first { $0.kind == .truncate })
        let before = ensemble.history(0)
        let count = ensemble.sent.count
        ensemble.step(0, .message(.synchronise(truncation.bond, .truncate, truncation.point), from: NodeID(2)))
        let told = ensemble.sent.dropFirst(count).compactMap { envelope in
            if case .epochAccepted(_, _, let last, _) = envelope.message { last } else { nil }
        }
        #expect(told == [try #require(ensemble.nodes[0]).replica.log.last])
        #expect(ensemble.history(0) == before)
    }

    /// An ensemble that has compacted its history while server 0 was down.
    private func snapshotted(writes: Int = 200) -> SteppedEnsemble {
        let ensemble = SteppedEnsemble.established {
            $0.replica.snapshotBytes = 1_024
            $0.replica.snapshotChunkBytes = 256
        }
        ensemble.kill(0)
        for number in 0..<writes {
            ensemble.submit(.put(key: Bytes("key \(number % 50)"), value: "some value"), at: 2)
        }
        return ensemble
    }

    @Test("SNAP: a follower whose next transaction is discarded fetches a snapshot and continues from it")
    func snapshot() throws {
        let ensemble = snapshotted()
        #expect(try #require(ensemble.nodes[2]).replica.log.baseIndex > .zero)
        ensemble.start(0)
        ensemble.settle()
        ensemble.wait(2 * ensemble.options.electionTimeout)
        let parts = ensemble.sent.count { if case .snapshotPart = $0.message { $0.to == NodeID(0) } else { false } }
        #expect(parts > 3)
        #expect(ensemble.isServing(0))
        let leader = try #require(ensemble.nodes[2])
        #expect(ensemble.nodes[0]?.replica.lastApplied == leader.replica.lastApplied)
        #expect(ensemble.nodes[0]?.replica.machine.digest == leader.replica.machine.digest)
        // Later transactions arrive as proposals.
        ensemble.submit(.put(key: "key 1", value: "another"), at: 0)
        ensemble.request(.get(key: "key 1"), at: 0)
        #expect(ensemble.answers(at: 0).last == .ordered(.value("another"), .z(1, 201)))
    }

    @Test("a process recovers the same state from its snapshot and the later history")
    func recovery() throws {
        let ensemble = snapshotted(writes: 150)
        let before = try #require(ensemble.nodes[1])
        let stored = try #require(before.replica.snapshots.stored)
        ensemble.kill(1)
        ensemble.start(1)
        let restarted = try #require(ensemble.nodes[1])
        #expect(restarted.replica.lastApplied == stored.index && restarted.appliedZxid == Zxid(stored.tag))
        #expect(restarted.replica.log.last == before.replica.log.last)
        #expect(restarted.currentEpoch == before.currentEpoch && restarted.acceptedEpoch == before.acceptedEpoch)
        ensemble.settle()
        ensemble.wait(2 * ensemble.options.electionTimeout)
        #expect(ensemble.nodes[1]?.replica.machine.digest == before.replica.machine.digest)
    }

    @Test("a corrupt snapshot or hard state halts the process")
    func damaged() {
        let mark = SnapshotMark(index: LogIndex(3), tag: Zxid.z(1, 3).rawValue)
        for recovery in [
            Recovery(incarnation: 2, seed: 1, hardState: nil, snapshot: (mark: mark, data: "nonsense"), log: []),
            Recovery(incarnation: 2, seed: 1, hardState: "nonsense", snapshot: nil, log: []),
        ] {
            var server = ZabServer(id: NodeID(0), members: (0..<3).map(NodeID.init))
            var effects = Effects<ZabServer>()
            server.step(.start(recovery), at: Now(monotonic: 0, wall: 0), effects: &effects)
            #expect(server.replica.isHalted)
        }
    }

    @Test("NEWLEADER is acknowledged once the history is durable, and the leader isn't established before")
    func newLeaderDurable() {
        let ensemble = SteppedEnsemble()
        ensemble.prepare(0, accepted: 1, current: 1, history: .run(1, 1...1))
        ensemble.prepare(2, accepted: 1, current: 1, history: .run(1, 1...4))
        ensemble.start(0, 2)
        ensemble.settle()
        // The disk becomes slow when the epoch is accepted.
        ensemble.wait(4 * ensemble.options.heartbeatInterval) { envelope in
            if case .synchronise = envelope.message { true } else { false }
        }
        #expect(ensemble.nodes[0]?.acceptedEpoch == Epoch(2))
        ensemble.slowDisk(0)
        ensemble.wait(2 * ensemble.options.heartbeatInterval)
        #expect(ensemble.history(0) == .run(1, 1...4) && ensemble.nodes[0]?.currentEpoch == Epoch(2))
        func isAcknowledged() -> Bool {
            ensemble.sent.contains { if case .newLeaderAccepted = $0.message { true } else { false } }
        }
        #expect(!isAcknowledged() && ensemble.leader == nil)
        ensemble.request(.put(key: "a", value: "1"), at: 2)
        #expect(ensemble.answers(at: 2) == [.refusal(.noLeader)])
        ensemble.sync(0)
        #expect(isAcknowledged())
        ensemble.settle()
        #expect(ensemble.leader == 2)
    }

    @Test("a second NEWLEADER in an epoch is acknowledged only when its longer history is durable")
    func repeatedNewLeader() throws {
        let ensemble = SteppedEnsemble.established()
        ensemble.kill(1)
        ensemble.slowDisk(0)
        ensemble.submit(.put(key: "a", value: "1"), at: 2)
        let follower = try #require(ensemble.nodes[0])
        ensemble.step(0, .message(.newLeader(follower.following.bond, follower.replica.log.last), from: NodeID(2)))
        ensemble.settle()
        #expect(ensemble.answers(at: 2).isEmpty)
        ensemble.sync(0)
        ensemble.settle()
        #expect(ensemble.answers(at: 2) == [.ordered(.done, .z(1, 1))])
    }

    @Test("every message of phases 1 and 2 that is lost is sent again", arguments: 0..<8)
    func lossy(phase: Int) {
        let ensemble = diverged(through: 9)
        var isLost = false
        ensemble.start(0, 1, 2)
        let loses: (SteppedEnsemble.Envelope) -> Bool = { envelope in
            guard !isLost, envelope.from == NodeID(0) || envelope.to == NodeID(0) else { return false }
            switch (phase, envelope.message) {
            case (0, .followerEpoch), (1, .newEpoch), (2, .epochAccepted), (3, .synchronise), (4, .newLeader),
                (5, .newLeaderAccepted), (6, .commit), (7, .propose):
                isLost = true
            default: break
            }
            return isLost
        }
        ensemble.settle(losing: loses)
        ensemble.wait(3 * ensemble.options.electionTimeout, losing: loses)
        #expect(isLost)
        #expect(ensemble.nodes.allSatisfy { $0?.phase == .broadcast && $0?.replica.lastApplied == LogIndex(4) })
        #expect(ensemble.history(0) == .run(1, 1...2) + .run(2, 1...2))
    }

    @Test("committed writes survive a crash of all servers, and unsynced writes don't")
    func blackout() {
        let ensemble = SteppedEnsemble.established()
        ensemble.submit(.put(key: "a", value: "1"), at: 2)
        #expect(ensemble.answers(at: 2) == [.ordered(.done, .z(1, 1))])
        for id in 0...2 { ensemble.slowDisk(id) }
        ensemble.submit(.put(key: "a", value: "2"), at: 2)
        #expect(ensemble.answers(at: 2).count == 1)
        for id in 0...2 { ensemble.kill(id) }
        for id in 0...2 { ensemble.slowDisk(id, false) }
        ensemble.establish()
        #expect((0..<3).allSatisfy { ensemble.history($0) == .run(1, 1...1) })
        ensemble.request(.get(key: "a"), at: 0, on: 5)
        #expect(ensemble.answers(at: 0, on: 5) == [.ordered(.value("1"), .z(1, 1))])
    }
}
