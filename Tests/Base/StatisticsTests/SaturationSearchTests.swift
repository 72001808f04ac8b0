import Foundation
import Statistics
import Testing
import Workload

@Suite("A saturation search")
struct SaturationSearchTests {
    /// Runs a search on a system that answers with what it achieves and whether it meets the objective.
    private func run(
        _ search: SaturationSearch, _ measure: (Double) -> SaturationStep
    ) -> (answer: SaturationAnswer, history: [SaturationStep]) {
        var history: [SaturationStep] = []
        while true {
            switch search.next(after: history) {
            case .measure(let rate):
                #expect(search.rates.contains(rate))
                history.append(measure(rate))
            case .answer(let answer):
                #expect(history.count <= search.mostSteps)
                if let rate = answer.rate {
                    #expect(
                        history.contains { $0.offeredPerSecond == rate && search.passes($0) },
                        "only what was measured and passed is answered")
                }
                return (answer, history)
            }
        }
    }

    /// An M/M/1 queue: the sojourn time is exponential with mean 1/(μ − λ), so p99 = ln 100/(μ − λ) (Kleinrock 1975).
    private func queue(capacity: Double, objective: Double) -> (Double) -> SaturationStep {
        { rate in
            let p99 = rate < capacity ? log(100) / (capacity - rate) : .infinity
            return SaturationStep(
                offeredPerSecond: rate, achievedPerSecond: min(rate, capacity), meetsObjective: p99 < objective)
        }
    }

    /// The highest rate at which a queue of capacity 10,000 has a p99 below 5 ms.
    private static let truth = 10_000 - log(100) / 0.005

    @Test(
        "the search finds the rate at which an M/M/1 queue's p99 meets the objective, from far below and far above",
        arguments: [10.0, 1_000, 9_000, 700_000], [0.1, 0.03])
    func singleServer(start: Double, tolerance: Double) throws {
        let search = SaturationSearch(start: start, tolerance: tolerance)
        let (answer, history) = run(search, queue(capacity: 10_000, objective: 0.005))
        guard case .maximum(let rate, let breach) = answer else { return #expect(Bool(false), "\(answer)") }
        #expect(rate <= Self.truth && Self.truth <= breach)
        let bounds = try #require(search.bounds(after: history))
        #expect(bounds.upperBound <= bounds.lowerBound * (1 + tolerance) * 1.001)
        #expect(bounds.lowerBound < Self.truth * (1 + tolerance) && bounds.upperBound > Self.truth * (1 - tolerance))
        #expect(history.count <= 30, "\(history.count)")
    }

    @Test("the search stops at a cliff where less than 90 % of the offered rate is achieved")
    func cliff() {
        let (answer, _) = run(SaturationSearch()) { rate in
            SaturationStep(
                offeredPerSecond: rate, achievedPerSecond: rate <= 33_333 ? rate : 5_000, meetsObjective: true)
        }
        guard case .maximum(let rate, let breach) = answer else { return #expect(Bool(false), "\(answer)") }
        #expect(rate <= 33_333 && rate > 30_000 && breach > 33_333 && breach < 37_000)
    }

    @Test("without a system limit, the search reaches the highest allowed rate and reports that")
    func flat() {
        let (answer, history) = run(SaturationSearch(rates: 1...500_000)) {
            SaturationStep(offeredPerSecond: $0, achievedPerSecond: $0, meetsObjective: true)
        }
        #expect(answer == .atLeast(rate: 500_000, reason: .highestRate))
        #expect(history.count < 15)
    }

    @Test("if the objective is never met, the search reports the lowest rate tried")
    func never() {
        let (answer, history) = run(SaturationSearch(rates: 5...1_000_000)) {
            SaturationStep(offeredPerSecond: $0, achievedPerSecond: $0, meetsObjective: false)
        }
        #expect(answer == .never(lowestTried: 5))
        #expect(history.count { $0.offeredPerSecond == 5 } >= 2, "the lowest is confirmed too")
    }

    @Test("the search reports when the generator or the host was the limit")
    func obstacles() {
        let (answer, _) = run(SaturationSearch()) { rate in
            SaturationStep(
                offeredPerSecond: rate, achievedPerSecond: rate, meetsObjective: rate < 70_000,
                isGeneratorLimited: rate > 50_000)
        }
        guard case .atLeast(let rate, .generator) = answer else { return #expect(Bool(false), "\(answer)") }
        // Between 50,000 and 70,000 the objective was met even so.
        #expect(rate > 60_000 && rate < 70_000)
        let (busy, _) = run(SaturationSearch()) { rate in
            SaturationStep(
                offeredPerSecond: rate, achievedPerSecond: rate, meetsObjective: rate < 70_000,
                isGeneratorLimited: true, isHostBusy: true)
        }
        guard case .atLeast(let rate, .host) = busy else { return #expect(Bool(false), "\(busy)") }
        #expect(rate > 60_000 && rate < 70_000, "others made the generator late, too")
        let (nothing, _) = run(SaturationSearch()) {
            SaturationStep(
                offeredPerSecond: $0, achievedPerSecond: $0, meetsObjective: false, isGeneratorLimited: true)
        }
        #expect(nothing == .unknown(reason: .generator))
    }

    @Test("a rate that saturates the generator isn't tried again and again")
    func saturatedGenerator() {
        let (_, history) = run(SaturationSearch()) { rate in
            SaturationStep(
                offeredPerSecond: rate, achievedPerSecond: min(rate, 80_000), meetsObjective: rate < 80_000,
                isGeneratorLimited: rate > 80_000)
        }
        #expect(history.count { $0.offeredPerSecond > 120_000 } <= 3)
    }

    /// The answer on a machine where other programs come and go: while they run, two windows of three fail at any rate.
    private func disturbed(seed: UInt64, share: Double) -> Double {
        var rng = SeededGenerator(seed: seed)
        let system = queue(capacity: 10_000, objective: 0.005)
        var isBusy = rng.chance(share)
        let (answer, _) = run(SaturationSearch()) { rate in
            if rng.chance(isBusy ? 0.15 : 0.15 * share / (1 - share)) { isBusy.toggle() }
            var step = system(rate)
            if rng.chance(isBusy ? 0.65 : 0.03) { step.meetsObjective = false }
            step.isHostBusy = isBusy
            return step
        }
        return answer.rate ?? 0
    }

    @Test("the answer is repeatable on a machine that is busy half of the time")
    func repeatable() {
        let answers = (0..<20 as Range<UInt64>).map { disturbed(seed: $0, share: 0.5) }.sorted()
        #expect(answers.allSatisfy { $0 <= Self.truth }, "a rate beyond the truth never passes")
        #expect(answers[2] > Self.truth * 0.88, "\(answers)")
        #expect(answers[10] > Self.truth * 0.95, "\(answers)")
    }

    @Test("a search that runs out of steps reports a lower bound")
    func bounded() {
        let search = SaturationSearch(mostSteps: 4)
        let (answer, history) = run(search, queue(capacity: 10_000, objective: 0.005))
        #expect(history.count == 4)
        guard case .atLeast(let rate, .steps) = answer else { return #expect(Bool(false), "\(answer)") }
        #expect(rate >= 4_000 && rate <= Self.truth)
        #expect(SaturationSearch().next(after: []) == .measure(1_000))
        #expect(search.soFar([]) == .unknown(reason: .steps))
    }

    @Test("offered rates have three significant digits")
    func readable() {
        let (_, history) = run(SaturationSearch(start: 12.3), queue(capacity: 777, objective: 1))
        for rate in history.map(\.offeredPerSecond) {
            let digits = rate >= 100 ? rate : rate * 10
            #expect(abs(digits - digits.rounded()) < 1e-9, "\(rate)")
        }
    }

    @Test("the knee of an M/M/1 queue lies at half of its capacity, that of a flat line at its end")
    func knees() throws {
        let rates = stride(from: 500.0, to: 10_000, by: 500).map { $0 }
        let curve = rates.map { (throughput: $0, latency: 1 / (10_000 - $0)) }
        #expect(rates[try #require(knee(of: curve))] == 5_000)
        let flat = rates.map { (throughput: $0, latency: 1.0) }
        #expect(knee(of: flat) == flat.count - 1)
        #expect(knee(of: []) == nil)
    }
}
