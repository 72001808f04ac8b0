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
    private func watch(_ answers: [Answer], refusals: [UInt64] = [], isGone: Bool = false) -> (
        crashes: [ClosedRange<UInt64>], losses: Int, returns: Int
    ) {
        let clock = Clock()
        var left = answers[...]
        let read: NodeWatch.Read = { _, then in
            let answer = left.popFirst() ?? answers[answers.count - 1]
            clock.alarms.append((clock.now + .milliseconds(answer.milliseconds), { then(answer.outcome, $0) }))
        }
        let count: NodeWatch.Refusals = { _ in UInt64(refusals.count { .milliseconds($0) <= clock.now }) }
        let watch = NodeWatch(nodes: 1, at: 0, read: read, refusals: count) { clock.alarms.append(($0, $1)) }
        var losses = 0
        watch.onLoss = { _ in losses += 1 }
        var returns = 0
        watch.onReturn = { _ in returns += 1 }
        clock.run(until: .seconds(10))
        let spans = watch.crashes(gone: isGone ? [0] : []).map(\.span)
        return (spans.map { $0.lowerBound / 1_000_000...$0.upperBound / 1_000_000 }, losses, returns)
    }

    private let own: Answer = (.answered(by: 0), 0)
    private let other: Answer = (.answered(by: 1), 0)
    private let failure: Answer = (.failed, 0)

    @Test("each outage with refused connections is one crash, between the last answer and the first failure")
    func outages() {
        let seen = watch([own, own, failure, other, failure, own, other], refusals: [200, 400, 900])
        #expect(seen.crashes == [100...200, 500...600])
        #expect(seen.losses == 2)
        #expect(seen.returns == 1)
    }

    @Test("a node that is silent, slow or failing has stopped serving, but hasn't crashed")
    func silence() {
        for answer in [(.failed, 5_000), (.answered(by: 0), 400), failure] as [Answer] {
            let seen = watch([own, answer, own])
            #expect(seen.crashes.isEmpty && seen.losses == 1)
        }
    }

    @Test("silence counts as a crash if the node dies in it, or never answers again")
    func lastingSilence() {
        #expect(watch([own, (.failed, 2_000), other], refusals: [2_600]).crashes == [0...350])
        #expect(watch([own, (.failed, 50_000)], isGone: true).crashes == [0...350])
        #expect(watch([own, (.failed, 2_000), other]).crashes.isEmpty)
    }

    @Test("a much later death doesn't make a crash of the silence")
    func laterDeath() {
        #expect(watch([own, (.failed, 2_000), other], refusals: [6_000]).crashes == [5_900...6_000])
    }

    @Test("a node that never serves its clients hasn't crashed")
    func follower() {
        #expect(watch([other]).crashes.isEmpty)
    }
}
