import Measurement
import Records
import Testing

@testable import Reporting

@Suite("The lead of one row over another")
struct LeadTests {
    @Test("a row with many repetitions has no lead over a single run of the same trial")
    func unequalRepetitions() throws {
        let many = ResultRow(repetitions: Array(repeating: .whole(Fixtures.raft), count: 5))
        let interval = try #require(Lead(of: many, over: ResultRow(repetitions: [.whole(Fixtures.raft)]))?.interval)
        #expect(abs(interval.lower) < 0.1 && abs(interval.upper) < 0.1)
    }
}
