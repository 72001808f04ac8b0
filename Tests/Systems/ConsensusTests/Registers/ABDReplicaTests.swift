import KeyValue
import ByteCoding
import ProtocolKit
import Testing

@testable import Consensus

@Suite("A replica of registers, step by step")
struct ABDReplicaTests {
    private let newer = RegisterTag(sequence: 5, node: NodeID(2), incarnation: 1, counter: 9)

    @Test("a write takes a higher tag than any found, and is answered once a majority holds it durably")
    func write() throws {
        var replica = SteppedReplica()
        replica.request(.put(key: "k", value: "v"))
        let query = try #require(replica.query)
        replica.receive(.holding(query, newer, nil, [.durable]), from: 1)
        let request = try #require(replica.storing)
        let tag = try request.items.body.withUnsafeBytes { region in
            var reader = ByteReader(region)
            return try RegisterEntry(from: &reader).tag
        }
        #expect(tag == RegisterTag(sequence: 6, node: NodeID(0), incarnation: 1, counter: 1))
        replica.receive(.acknowledge(request.round), from: 2)
        #expect(replica.replies.isEmpty, "the own copy isn't durable")
        replica.persist()
        #expect(replica.replies == [.done])
    }

    @Test("a read answers with the newest value, written back first")
    func read() throws {
        var replica = SteppedReplica()
        replica.request(.get(key: "k"))
        let query = try #require(replica.query)
        replica.receive(.holding(query, newer, "new", [.durable, .value]), from: 2)
        #expect(replica.replies.isEmpty)
        let request = try #require(replica.storing)
        replica.receive(.acknowledge(request.round), from: 1)
        replica.receive(.acknowledge(request.round), from: 2)
        #expect(replica.replies == [.value("new")])
    }

    @Test("a register that was never written reads as absent")
    func absent() throws {
        var replica = SteppedReplica()
        replica.request(.get(key: "k"))
        replica.receive(.nothing(try #require(replica.query)), from: 2)
        #expect(replica.replies == [.absent])
    }

    @Test("a one-phase read writes back a value that isn't durable on a quorum", arguments: [true, false])
    func onePhase(isDurable: Bool) throws {
        var replica = SteppedReplica(reads: .writeBackUnlessAgreed)
        replica.receive(.store(1, newer, "k", "v"), from: 2)
        replica.persist()
        replica.request(.get(key: "k"))
        let query = try #require(replica.query)
        replica.receive(.holding(query, newer, nil, isDurable ? [.durable] : []), from: 2)
        #expect(replica.replies == (isDurable ? [.value("v")] : []))
        #expect((replica.storing == nil) == isDurable)
    }

    @Test("a replica keeps the newer value and acknowledges once that is durable")
    func keepsNewer() throws {
        var replica = SteppedReplica(1)
        for tag in [newer, RegisterTag(sequence: 4, node: NodeID(0), incarnation: 1, counter: 1)] {
            replica.receive(.store(tag.sequence, tag, "k", "v"), from: 0)
            #expect(replica.sent(to: 0).map(\.after) == [Ticket(1)])
        }
        let position = try #require(Bytes("k").withUnsafeBytes { replica.node.store.find($0) })
        #expect(replica.node.store[position].tag == newer)
    }

    @Test("other operations than reads and writes are refused")
    func refuses() {
        var replica = SteppedReplica()
        for command in [KeyValueCommand.delete(key: "k"), .increment(key: "k", by: 1), .append(key: "k", value: "v")] {
            replica.request(command)
            #expect(replica.replies.first?.refusal != nil)
        }
    }

    @Test("a round is resent only to replicas that haven't answered")
    func resends() throws {
        var replica = SteppedReplica()
        replica.request(.put(key: "k", value: "v"))
        let query = try #require(replica.query)
        replica.receive(.nothing(query), from: 1)
        let request = try #require(replica.storing)
        replica.receive(.acknowledge(request.round), from: 2)
        replica.nanoseconds += .seconds(1)
        replica.pass(.timer(RegisterTimer.resend))
        let again = try #require(replica.storing)
        #expect(again.round == request.round && again.items == request.items)
        #expect(replica.sent(to: 2).isEmpty)
    }

    @Test(
        "an acknowledgement of a round of the former incarnation counts for nothing",
        arguments: [nil, RegisterFault.staleAnswers])
    func staleAnswers(mutation: RegisterFault?) throws {
        var before = SteppedReplica(fault: mutation)
        before.request(.put(key: "k", value: "lost"))
        before.receive(.nothing(try #require(before.query)), from: 1)
        let late = RegisterMessage.acknowledge(try #require(before.storing).round)

        var after = SteppedReplica(incarnation: 2, fault: mutation)
        after.request(.put(key: "k", value: "v"))
        after.receive(.nothing(try #require(after.query)), from: 1)
        after.persist()
        after.receive(late, from: 2)
        #expect(after.replies == (mutation == nil ? [] : [.done]))
    }
}

@Suite("Registers and lost disks")
struct ABDReplacementTests {
    private func query(_ key: Bytes) -> RegisterMessage {
        key.withUnsafeBytes { .query(round: 1, .one(QueryItem(known: .zero, key: $0))) }
    }

    @Test(
        "a replica without its disk answers no query until it has everything from a majority",
        arguments: [nil, RegisterFault.trustReplacement])
    func recovers(mutation: RegisterFault?) throws {
        var replica = SteppedReplica(1, incarnation: 2, isReplacement: true, fault: mutation)
        let requests = [0, 2].compactMap { replica.said(to: $0) }
        replica.receive(query("k"), from: 0)
        #expect(replica.answers.isEmpty == (mutation == nil))
        guard mutation == nil else { return }

        #expect(requests.count == 2)
        var helper = SteppedReplica(0)
        helper.receive(try #require(requests.first), from: 1)
        let part = try #require(helper.sent(to: 1).first)
        #expect(part.after > .none, "what it knows of the lost disk is durable first")
        replica.receive(part.message, from: 0)
        replica.persist()
        replica.receive(query("k"), from: 0)
        #expect(replica.answers.isEmpty, "one other is no majority")
        replica.receive(part.message, from: 2)
        replica.persist()
        replica.receive(query("k"), from: 0)
        #expect(replica.answers.count == 1)
        #expect(replica.answers.first?.incarnation(at: 1) == 2)
    }

    @Test("a replica that crashes while it recovers goes on recovering")
    func recoversAgain() throws {
        var first = SteppedReplica(1, incarnation: 2, isReplacement: true)
        first.persist()
        var second = first.restarted()
        #expect(second.node.hardState.isRecovering)
        second.receive(query("k"), from: 0)
        #expect(second.answers.isEmpty)
    }

    @Test(
        "a replica's acknowledgements no longer count after it loses its disk",
        arguments: [nil, RegisterFault.forgetReplacement])
    func forgets(mutation: RegisterFault?) throws {
        var replica = SteppedReplica(fault: mutation)
        replica.request(.put(key: "k", value: "v"))
        replica.receive(.nothing(try #require(replica.query)), from: 1)
        let request = try #require(replica.storing)
        replica.receive(.acknowledge(request.round), from: 1)
        replica.receive(
            .transferRequest(replacedIn: 2, incarnation: 2, from: RegisterPosition(0, 0)), from: 1)
        replica.persist()
        #expect(replica.replies == (mutation == nil ? [] : [.done]))
        guard mutation == nil else { return }
        replica.receive(.acknowledge(request.round), from: 2)
        #expect(replica.replies == [.done])
    }
}
