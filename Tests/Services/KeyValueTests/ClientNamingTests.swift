import ProtocolKit
import Testing
import Verification
import Workload

@testable import KeyValue

@Suite("The clients and nodes of a run's counter-example")
struct ClientNamingTests {
    /// The actors of a write that node 2 has answered, and of a read that missed it, from an unknown node.
    private func actors(writer: Int, reader: Int, _ numbering: ClientNaming.Numbering) throws -> [String]? {
        var judge = KeyValueJudge(options: WorkloadOptions(mix: try OperationMix(parsing: "get=1")))
        judge.record(
            client: 0, user: writer, KeyValueNote(.put, .register, 0, argument: 1), .ok, result: 0, sent: 1, received: 2
        )
        judge.record(client: 0, user: reader, KeyValueNote(.get, .register, 0), .ok, result: 0, sent: 3, received: 4)
        var answers = AnswerLog(users: 12)
        answers.record(node: 2, answering: writer, at: 2)
        answers.record(node: 1, answering: writer, at: 9)
        let named = ClientNaming(of: judge, numbering, answers: answers).applied(
            to: judge.verdicts(budgetNanoseconds: .seconds(60)))
        return named[0].verdict.counterexample?.events.map(\.actorAndNode)
    }

    @Test("users are named by their clients, also before and after the load")
    func clients() throws {
        let numbering = ClientNaming.Numbering.interleaved(clients: 4, usersPerClient: 2)
        #expect(try actors(writer: 7, reader: 2, numbering) == ["c3 at node 2", "c2"])
        #expect(try actors(writer: 9, reader: 5, numbering) == ["c1 at node 2", "c1"])
        #expect(try actors(writer: 7, reader: 2, .consecutive(usersPerClient: 2)) == ["c3 at node 2", "c1"])
    }

    @Test("two users of one client are told apart")
    func users() throws {
        #expect(
            try actors(writer: 5, reader: 1, .interleaved(clients: 4, usersPerClient: 2)) == ["c1.1 at node 2", "c1.0"])
    }

    @Test("a full log of answers forgets old nodes, and never names a wrong one", arguments: [16, 1_000])
    func log(capacity: Int) {
        var random = SeededGenerator(seed: 1)
        var log = AnswerLog(users: 3, capacity: capacity)
        let answers = (0..<300).map { _ in (user: random.below(3), node: [nil, 0, 1, 1][random.below(4)] as Int?) }
        for (time, answer) in answers.enumerated() {
            log.record(
                node: answer.node.map { Int32($0) } ?? AnswerLog.unknown, answering: answer.user, at: UInt64(time))
        }
        for (time, answer) in answers.enumerated() {
            let found = log.node(answering: answer.user, at: UInt64(time))
            #expect(found == answer.node || (found == nil && time < answers.count - capacity))
        }
    }
}
