import Testing

@testable import RealSystems

@Suite("The order in which nodes sync a write")
struct SyncTurnsTests {
    @Test("a further node waits for a possible answer, and one that has had its turn doesn't")
    func turns() {
        var turns = SyncTurns(order: [1, 2, 0], stepNanoseconds: 120, answerNanoseconds: 0, at: 0)
        #expect(turns.next(among: [0], at: 50) == nil)
        #expect(turns.next(among: [0, 1], at: 51) == 1)
        turns.notePass(of: 1, at: 55)
        #expect(turns.next(among: [0, 1], at: 56) == 1)
        #expect(turns.next(among: [0, 2], at: 64) == nil)
        #expect(turns.next(among: [0, 2], at: 65) == 2)
        #expect([1_255, 1_256].map(turns.isIdle) == [false, true])
    }

    @Test("a cluster that answers slowly gets more time for that, up to a bound", arguments: [(30, 70), (500, 240)])
    func slowAnswer(answer: UInt64, gap: UInt64) {
        var turns = SyncTurns(order: [0, 1], stepNanoseconds: 120, answerNanoseconds: answer, at: 0)
        #expect(turns.next(among: [0, 1], at: 0) == 0)
        turns.notePass(of: 0, at: 0)
        #expect([gap - 1, gap].map { turns.next(among: [1], at: $0) } == [nil, 1])
    }

    @Test("a node passes out of order if the earlier ones don't ask")
    func absent() {
        var turns = SyncTurns(order: [1, 0], stepNanoseconds: 120, answerNanoseconds: 0, at: 0)
        #expect([50, 59, 60].map { turns.next(among: [0], at: $0) } == [nil, nil, 0])
    }

    @Test("a node that always waits for a sync gives way to the others")
    func lagging() {
        var turns = SyncTurns(order: [0, 1], stepNanoseconds: 1, answerNanoseconds: nil, at: 0)
        turns.syncsPerTurn = 2
        for expected in [0, 0, 1, 1, 0] {
            let next = turns.next(among: [0, 1], at: 0)
            #expect(next == expected)
            turns.notePass(of: expected, at: 0)
        }
    }
}
