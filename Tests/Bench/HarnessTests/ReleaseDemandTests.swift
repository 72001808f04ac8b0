import Testing

@testable import LoadGeneration

@Suite("The demand for locks in an open loop")
struct ReleaseDemandTests {
    @Test("one of two requests has failed, although the other has a release too")
    func release() {
        var ledger = DemandLedger(isClosed: false, sideOfUser: [0], sideCount: 1, roundTrip: 0)
        ledger.beginPeriod(at: 0)
        ledger.ended(user: 0, isServed: true, hasFailed: false, intended: 1, at: 2, windowEnd: 9)
        ledger.ended(user: 0, isServed: true, hasFailed: false, isFollowUp: true, intended: 3, at: 4, windowEnd: 9)
        ledger.ended(user: 0, isServed: false, hasFailed: true, intended: 5, at: 6, windowEnd: 9)
        #expect(ledger.finish(windowEnd: 9).map { [$0.demand, $0.unmet] } == [[2, 1]])
    }
}
