import Glibc
import Statistics
import Testing
import Tier
import Workload

@Suite("Intervals from repetitions")
struct RepetitionTests {
    @Test("the interval of a ratio is Student's on the logarithms")
    func ratio() throws {
        // The logarithms are 0.1, 0.2, 0.3 and 0.4: their mean is 0.25, its standard error 0.06455, and t(3) is 3.1824.
        let interval = try #require(ratioInterval(of: (1...4).map { (exp(0.1 * Double($0)), 1) }, level: 0.95))
        #expect(abs(log(interval.lower) - 0.04457) < 1e-4 && abs(log(interval.upper) - 0.45543) < 1e-4)
        #expect(ratioInterval(of: [(1, 1), (2, 1)], level: 0.95) == nil)
        #expect(ratioInterval(of: [(1, 1), (2, 1), (0, 1)], level: 0.95) == nil)
    }

    /// Searches a system whose highest rate is drawn anew, within ±25 %, about once a search.
    private static func search(_ random: inout SeededGenerator, times: Int) -> RepeatedSearch {
        let first = SaturationSearch(rates: 2_000...30_000)
        var (history, own, search, limit) = ([SaturationStep](), [SaturationStep](), first, 0.0)
        for _ in 0..<times {
            while case .measure(let rate) = search.next(after: own) {
                if (history.count + own.count).isMultiple(of: 12) { limit = 7_500 + 5_000 * random.unitInterval() }
                own.append(
                    SaturationStep(offeredPerSecond: rate, achievedPerSecond: rate, meetsObjective: rate <= limit))
            }
            history += own
            (search.start, own) = (search.soFar(own).rate ?? 0, [])
        }
        return RepeatedSearch(first, times: times, after: history)
    }

    @Test("the interval of a search covers its repetition although the highest rate wanders", .slow)
    func wandering() throws {
        var random = SeededGenerator(seed: 1)
        let searches = (0..<101).map { _ in Self.search(&random, times: 3) }
        let covered = zip(searches, searches.dropFirst()).count { $0.bounds?.contains($1.answer.rate ?? 0) == true }
        #expect(covered >= 90)
        #expect(searches.allSatisfy { $0.rates.count == 3 && $0.answer.rate == $0.rates.sorted()[1] })
        #expect(Self.search(&random, times: 1).bounds == nil, "one search says nothing about the next")
    }
}
