import Foundation
import ProtocolKit
import Testing
import Tier
import Workload

@testable import LoadGeneration
@testable import Records

@Suite("Answers that come together", .takingTurns)
struct AnswerBurstTests {
    /// All that a recorder has of a seeded load, and how many answers it has counted in bursts.
    private func record(seed: UInt64, usesBursts: Bool) throws -> (figures: [Data], deferred: Int) {
        var random = SeededGenerator(seed: seed)
        var recorder = LoadRecorder(clients: 3, kinds: (0..<10).map { "kind \($0)" }, followUpKinds: ["kind 1"])
        (recorder.silences, recorder.setbacks, recorder.missing.users) = (Silences(), PartialOutages(), 12)
        var (now, deferred) = (UInt64.seconds(10), 0)
        for _ in 0..<2 {
            recorder.beginWindow(at: now + .milliseconds(20), nanoseconds: .milliseconds(400))
            for _ in 0..<300 {
                if random.chance(0.8) { now += random.below(UInt64.milliseconds(4)) }
                let client = random.below(3)
                let intended = now - random.below(UInt64.milliseconds(random.chance(0.1) ? 80 : 2))
                let sent = min(now, intended + random.below(UInt64(1_000)))
                for user in 0..<4 {
                    if random.chance(0.001) {
                        recorder.windowEnd = min(recorder.windowEnd, max(now, recorder.windowStart))
                    }
                    let kind = random.chance(0.8) ? random.below(2) : random.below(10)
                    let ending: Ending = random.chance(0.01) ? .failed(.timedOut) : .answered
                    let before = recorder.account.completed &- recorder.kinds.reduce(0) { $0 + $1.completed }
                    recorder.ended(
                        kind: kind, client: client, user: 4 * client + user, ending: ending, intended: intended,
                        sent: sent, received: now)
                    if !usesBursts { recorder.endBurst() }
                    if recorder.account.completed &- recorder.kinds.reduce(0, { $0 + $1.completed }) > before {
                        deferred += 1
                    }
                }
            }
            recorder.closeAccounts()
        }
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let parts: [any Encodable] = [recorder.figures(), recorder.silences, recorder.partialOutages]
        return (try parts.map { try encoder.encode($0) }, deferred)
    }

    @Test("give the figures that they give one by one", arguments: UInt64(1)...5)
    func sameFigures(seed: UInt64) throws {
        let (together, apart) = (try record(seed: seed, usesBursts: true), try record(seed: seed, usesBursts: false))
        #expect(together.figures == apart.figures)
        #expect(together.deferred > 50 && apart.deferred == 0)
    }

    @Test("are in the figures before their burst has ended")
    func openBurst() {
        var recorder = LoadRecorder(clients: 1, kinds: ["put"])
        recorder.beginWindow(at: 0, nanoseconds: 1_000)
        for user in 0..<16 {
            recorder.ended(kind: 0, client: 0, user: user, ending: .answered, intended: 1, sent: 2, received: 5)
        }
        let figures = recorder.figures()
        #expect(figures.kinds[0].latency.totalCount == 16 && figures.completedPerClient == [16])
    }
}
