import ProtocolKit
import Testing

@testable import LoadGeneration
@testable import Records

@Suite("The final reads at the replicas of an eventually consistent store")
struct UnreadReplicaTests {
    @Test("each running server must be read, unless it is down", arguments: [false, true])
    func unread(isDown: Bool) throws {
        var seen = try ObservedTrial.observations(faults: []) { _, _ in .answered }
        seen.measured.plan.connect = ["a:1", "b:1"]
        seen.load?.unreadNodes = [1]
        seen.servers?.losses = isDown ? ["b:1 is down"] : []
        #expect(seen.assessed.verdict.isCorrect == isDown)
        #expect(isDown || seen.assessed.verdict.reason?.hasPrefix("b:1 answered no read") == true)
    }

    @Test("a node is asked for each key that it hasn't shown, unless it sends the client elsewhere")
    func openKeys() {
        var reads = ReplicaReads(nodes: 2, keys: 20)
        for key in 3..<20 { reads.noteAnswer(to: key, by: 0) }
        #expect(reads.openKeys(of: 0) == [0, 1, 2])
        #expect(reads.openKeys(of: 1).count == 16 && reads.unreadNodes == [1])
        reads.askedNode = 0
        reads.noteAnswer(to: 0, by: 1)
        reads.noteFailure(of: 1, .unreachable)
        reads.noteFailure(of: 2, .noLeader)
        #expect(reads.openKeys(of: 0) == [2])
        #expect(reads.gap == "node 0 kept failing the reads of 1 of 20 keys")
        reads.noteAnswer(to: 2, by: 0)
        #expect(reads.gap == nil)
    }
}
