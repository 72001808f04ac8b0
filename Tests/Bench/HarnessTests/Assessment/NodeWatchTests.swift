import ProtocolKit
import Testing

@testable import LoadGeneration

@Suite("The nodes that stop serving, and come back")
struct NodeWatchTests {
    private typealias Answer = (outcome: NodeWatch.Outcome, milliseconds: UInt64)

    private final class Clock {
        var now: UInt64 = 0
        var alarms: [(due: UInt64, ring: (UInt64) -> Void)] = []

        func run(until end: UInt64) {
            while let next = alarms.indices.min(by: { alarms[$0].due < alarms[$1].due }), alarms[next].due < end {
                let alarm = alarms.remove(at: next)
                now = alarm.due
                alarm.ring(now)
            }
        }
    }

    /// Watches node 0, whose last answer repeats. Times are in milliseconds.
    private func watch(_ answers: [Answer]) -> (crashes: [ClosedRange<UInt64>], losses: Int, returns: Int) {
        let clock = Clock()
        var left = answers[...]
        let read: NodeWatch.Read = { _, then in
            let answer = left.popFirst() ?? answers[answers.count - 1]
            clock.alarms.append((clock.now + .milliseconds(answer.milliseconds), { then(answer.outcome, $0) }))
        }
        let watch = NodeWatch(nodes: 1, at: 0, read: read) { clock.alarms.append(($0, $1)) }
        var losses = 0
        watch.onLoss = { _ in losses += 1 }
        var returns = 0
        watch.onReturn = { _ in returns += 1 }
        clock.run(until: .seconds(10))
        return (watch.crashes.map { $0.span.lowerBound / 1_000_000...$0.span.upperBound / 1_000_000 }, losses, returns)
    }

    private let own: Answer = (.answered(by: 0), 0)
    private let other: Answer = (.answered(by: 1), 0)
    private let refusal: Answer = (.failed, 0)

    @Test("each outage is one crash, between the last answer and the first failure")
    func outages() {
        let seen = watch([own, own, refusal, other, refusal, own, other])
        #expect(seen.crashes == [100...200, 500...600])
        #expect(seen.losses == 2)
        #expect(seen.returns == 1)
    }

    @Test("a silent node is noticed before the timeout, and one that was only slow hasn't crashed")
    func silence() {
        #expect(watch([own, (.failed, 5_000), other]).crashes == [0...350])
        #expect(watch([own, (.failed, 50_000)]).crashes == [0...350])
        let slow = watch([own, (.answered(by: 0), 400)])
        #expect(slow.crashes.isEmpty)
        #expect(slow.losses == 1)
    }

    @Test("a node that never serves its clients hasn't crashed")
    func follower() {
        #expect(watch([other]).crashes.isEmpty)
    }
}
