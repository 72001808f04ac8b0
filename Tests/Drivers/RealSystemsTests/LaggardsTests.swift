import Testing

@testable import RealSystems

@Suite("The members that should lack a write in a loss of power")
struct LaggardsTests {
    /// Returns the members that were tried, and what is left untested.
    private func attempt(_ outcome: (_ member: Int) -> Laggards.Outcome) -> (tried: [Int], gap: String?) {
        var laggards = Laggards()
        laggards.seen = [0, 1]
        var tried: [Int] = []
        while let member = laggards.due, tried.count < 20 {
            tried.append(member)
            laggards.note(outcome(member), of: member)
        }
        return (tried, laggards.gap)
    }

    @Test("each lacks a write once")
    func behind() {
        #expect(attempt { .behind([$0]) } == ([0, 1], nil))
        #expect(attempt { _ in .behind([0, 1]) } == ([0], nil))
    }

    @Test("a member that has lagged once, and then never again, is no pass")
    func leader() {
        let (tried, gap) = attempt { $0 == 0 ? .needed : .behind([$0]) }
        #expect(tried == [0, 1] + Array(repeating: 0, count: 7))
        #expect(gap?.contains("node 0 lagged") == true)
    }

    @Test("an attempt without an answer has tested nothing")
    func unanswered() {
        let (tried, gap) = attempt { $0 == 1 ? .unanswered : .behind([$0]) }
        #expect(tried == [0, 1, 1, 1])
        #expect(gap?.contains("node 1 lagged") == true)
    }
}
