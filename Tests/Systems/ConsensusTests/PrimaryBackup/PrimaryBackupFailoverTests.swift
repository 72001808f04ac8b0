import ProtocolKit
import Testing

@testable import Consensus

@Suite("Primary-backup: failover")
struct PrimaryBackupFailoverTests {
    typealias Stepped = SteppedBackup

    @Test("a node probes before it campaigns, and serves once a majority has accepted its view")
    func takesOffice() {
        var node = Stepped()
        node.expireFailoverTimer()
        #expect(node.node.role == .asking)
        #expect(node.node.promised == .zero)
        node.promise(from: 1)
        #expect(node.node.role == .candidate)
        #expect(node.node.promised == ViewEpoch(3))
        node.promise(from: 1)
        #expect(node.node.role == .candidate, "its own promise isn't durable yet")
        node.persist()
        #expect(node.node.role == .primary)
        #expect(node.node.view == nil)
        #expect(node.proposals(to: 2) == [Stepped.view(3, 1, 0, 1)])
        node.request(.put(key: "k", value: "v"))
        node.persist()
        node.match(2, from: 1)
        #expect(node.replies.isEmpty, "nobody has agreed to the view yet")
        node.receive(.viewAcceptance(node.node.accepted.number), from: 2)
        #expect(node.node.view == Stepped.view(3, 1, 0, 1))
        #expect(node.replies == [.done])
    }

    @Test("epochs belong to the nodes in turn, so that no two nodes begin the same one")
    func ownedEpochs() {
        for id in 0..<UInt32(5) {
            for promised in 1...UInt64(12) {
                var node = Stepped(id, of: 5, promised: promised)
                node.expireFailoverTimer()
                node.promise(from: (id + 1) % 5)
                node.promise(from: (id + 2) % 5)
                #expect(node.node.promised.rawValue > promised)
                #expect(node.node.promised.rawValue <= promised + 5)
                #expect(node.node.owner(of: node.node.promised) == NodeID(id))
            }
        }
    }

    @Test("a promise is durable before it is given, and none is given to an earlier epoch")
    func promises() {
        var node = Stepped(2, promised: 4)
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(7), isProbe: false)), from: 1)
        #expect(node.promise(to: 1)?.promised == ViewEpoch(7))
        #expect(node.sent(to: 1).first?.after == node.effects.lastTicket)
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(6), isProbe: false)), from: 0)
        #expect(node.promise(to: 0)?.promised == ViewEpoch(7))
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(9), isProbe: false)), from: 1)
        #expect(node.sent(to: 1).isEmpty, "epoch 9 isn't node 1's")
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(10), isProbe: true)), from: 1)
        #expect(node.node.promised == ViewEpoch(7), "a question changes nothing")
    }

    @Test("a node in contact with the primary gives promises only to the primary")
    func loyalty() {
        var node = Stepped(2)
        node.receive(.update(Update(epoch: 1, after: 0, of: 0, [1])), from: 1)
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(3), isProbe: true)), from: 0)
        #expect(node.sent(to: 0).isEmpty)
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(4), isProbe: false)), from: 1)
        #expect(node.promise(to: 1)?.promised == ViewEpoch(4))
        node.wait(Stepped.timeout)
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(6), isProbe: true)), from: 0)
        #expect(node.promise(to: 0) != nil)
    }

    @Test("a node that restarted keeps quiet for a timeout: it may have promised a lease")
    func loyaltyAfterRestart() {
        var node = Stepped(2, promised: 1, incarnation: 2)
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(3), isProbe: true)), from: 0)
        #expect(node.sent(to: 0).isEmpty)
    }

    @Test("a node outside the newest view nominates a member")
    func outsider() {
        var node = Stepped(2, promised: 3, view: Stepped.view(3, 1, 0, 1, 2), log: [3, 3, 3])
        node.expireFailoverTimer()
        node.promise(from: 1, view: Stepped.view(3, 2, 0, 1), end: (3, 2), promised: 3)
        #expect(node.node.role == .asking)
        #expect(node.sent(to: 1).contains { $0.message == .nomination })
        var member = Stepped(1, promised: 3, view: Stepped.view(3, 2, 0, 1), log: [3, 3])
        member.receive(.nomination, from: 2)
        #expect(member.node.role == .asking)
    }

    @Test("no primary is elected unless a member of the newest view answers")
    func nobody() {
        var node = Stepped(1, of: 5, promised: 5, view: Stepped.view(5, 2, 0, 3), log: [5, 5])
        node.expireFailoverTimer()
        node.promise(from: 2, view: Stepped.view(5, 2, 0, 3), end: (5, 9), promised: 5)
        node.promise(from: 4, view: Stepped.view(5, 1, 0, 1, 2, 3, 4), end: (5, 2), promised: 5)
        #expect(node.node.role == .asking)
        #expect(!(0..<5).contains { peer in node.sent(to: peer).contains { $0.message == .nomination } })
    }

    @Test("a member that hasn't heard of the view that it is in may become primary all the same")
    func unaware() {
        var node = Stepped(1, promised: 3, view: Stepped.view(3, 1, 0, 1, 2), log: [3, 3])
        node.expireFailoverTimer()
        node.promise(from: 2, view: Stepped.view(3, 2, 0, 1), end: (3, 1), promised: 3)
        #expect(node.node.role == .candidate)
    }

    @Test("the log with the later epoch wins, then the longer log, and the candidate wins ties")
    func longestLog() {
        for (end, isBetter) in [((3, 4), true), ((1, 9), false), ((3, 3), false), ((3, 2), false)]
            as [((UInt64, UInt64), Bool)]
        {
            var node = Stepped(1, promised: 3, view: Stepped.view(3, 1, 0, 1, 2), log: [1, 3, 3])
            node.expireFailoverTimer()
            node.promise(from: 2, view: Stepped.view(3, 1, 0, 1, 2), end: end, promised: 3)
            #expect((node.node.role == .asking) == isBetter, "\(end)")
        }
    }

    @Test("a view isn't smaller than a majority: a node outside the last one is brought up to date first")
    func catchesUpFirst() {
        var node = Stepped(1, promised: 3, view: Stepped.view(3, 2, 0, 1), log: [3, 3])
        node.elect(by: 2, view: Stepped.view(3, 1, 0, 1, 2), end: (3, 1), promised: 3)
        #expect(node.node.role == .primary)
        #expect(node.node.proposed == nil)
        node.match(2, from: 2)
        #expect(node.node.proposed == nil, "the start of the epoch is at 3")
        node.match(3, from: 2)
        #expect(node.proposals(to: 0) == [Stepped.view(4, 1, 1, 2)])
    }

    @Test("with copies=one the primary goes on alone at once")
    func alone() {
        let options = PrimaryBackupOptions.with { $0.copies = .one }
        var node = Stepped(1, options: options, promised: 3, view: Stepped.view(3, 2, 0, 1), log: [3, 3])
        node.elect(by: 2, view: Stepped.view(3, 1, 0, 1, 2), end: (3, 1), promised: 3)
        #expect(node.proposals(to: 2) == [Stepped.view(4, 1, 1)])
    }

    @Test("a primary that learns of a later epoch campaigns above it")
    func outbid() {
        var node = Stepped()
        node.becomePrimary()
        node.receive(.outbid(ViewEpoch(8)), from: 2)
        #expect(node.node.role == .asking)
        node.promise(from: 1, view: node.node.accepted, end: (3, 1), promised: 3)
        #expect(node.node.promised == ViewEpoch(9))
    }

    @Test("a primary that loses its majority for a timeout steps down and refuses its reads")
    func cutOff() {
        var node = Stepped()
        node.becomePrimary()
        node.request(.get(key: "k"))
        node.wait(Stepped.timeout)
        node.pass(.timer(PrimaryBackupTimer.heartbeat))
        #expect(node.node.role == .backup)
        #expect(node.replies == [.refused(.noLeader)])
    }

    @Test("a node that lost its disk records that, and never promises, accepts a view or campaigns")
    func replaced() throws {
        var node = Stepped(2, incarnation: 2, isReplacement: true)
        #expect(try PrimaryBackupHardState(decoding: #require(node.hardStates.first)).isReplacement)
        node.expireFailoverTimer()
        #expect(node.node.role == .backup)
        node.receive(.promiseRequest(PromiseRequest(epoch: ViewEpoch(3), isProbe: false)), from: 0)
        node.receive(.viewProposal(Stepped.view(3, 1, 0, 1, 2)), from: 0)
        #expect(node.sent(to: 0).isEmpty)
        node.receive(.update(Update(epoch: 3, after: 0, of: 0, [3], round: 4)), from: 0)
        #expect(node.epochs == [3])
        #expect(!node.answers(to: 0).isEmpty)
        #expect(node.answers(to: 0).allSatisfy { !$0.answer.isEligible && $0.answer.round == 0 })
    }
}
