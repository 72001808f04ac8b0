import Testing

@testable import Records

@Suite("The running replicas of an eventually consistent store")
struct UnreadReplicaTests {
    @Test("each must be read after the load, unless it is down", arguments: [false, true])
    func unread(isDown: Bool) throws {
        var seen = try ObservedTrial.observations(faults: []) { _, _ in .answered }
        seen.measured.plan.connect = ["a:1", "b:1"]
        seen.load?.unreadNodes = [1]
        seen.servers?.losses = isDown ? ["b:1 is down"] : []
        #expect(seen.assessed.verdict.isCorrect == isDown)
        #expect(isDown || seen.assessed.verdict.reason?.hasPrefix("b:1 answered no read") == true)
    }
}
