import Statistics
import Testing
import Workload

/// The statistics that only other programs use. The expected values are from SciPy 1.17.
@Suite("Statistics for users of the library")
struct LibraryStatisticsTests {
    private let differences = [1.5, -0.5, 2.5, 3.0, 0.7, -1.1, 2.2, 1.9]

    private func isNear(_ value: Double?, _ expected: Double, within: Double = 1e-9) -> Bool {
        value.map { abs($0 - expected) <= within } ?? false
    }

    @Test("one-sided rank tests")
    func rankTests() {
        let greater = signedRankTest(differences, alternative: .greater)
        #expect(greater.statistic == 32 && greater.isExact && isNear(greater.pValue, 0.02734375))
        #expect(isNear(signedRankTest(differences, alternative: .less).pValue, 0.98046875))
        let unpaired = mannWhitneyTest([3, 5, 8, 9, 12], [1, 2, 4, 6], alternative: .greater)
        #expect(unpaired.statistic == 17 && isNear(unpaired.pValue, 1.0 / 18))
    }

    @Test("Pearson's test, in the series and in the continued fraction")
    func chiSquare() {
        let fit = MultinomialFit(counts: [18, 22, 30, 30])
        #expect(isNear(fit?.statistic, 4.32) && isNear(fit?.pValue, 0.22891886433610517))
        #expect(isNear(chiSquarePValue(40, degreesOfFreedom: 10), 1.694474393006737e-05, within: 1e-14))
    }

    @Test("intervals for a mean, and the sign-flip test")
    func means() {
        var generator = SeededGenerator(seed: 1)
        let student = meanInterval(differences)
        #expect(isNear(student?.lower, 0.05548153718705118) && isNear(student?.upper, 2.4945184628129486))
        let drawn = bootstrapInterval(differences, generator: &generator) { mean($0) ?? 0 }
        #expect(isNear(drawn?.lower, 0.175, within: 0.08) && isNear(drawn?.upper, 2.0875, within: 0.08))
        #expect(isNear(signFlipPValue(differences, generator: &generator), 0.0546875))
    }

    @Test("the pairs that are needed for a shift are the fewest that detect it")
    func power() throws {
        let pairs = try #require(PairedPower.pairsNeeded(shift: 0.5, deviation: 1, power: 0.9))
        let shifts = [pairs, pairs - 1].compactMap {
            PairedPower.minimumDetectableShift(deviation: 1, pairs: $0, power: 0.9)
        }
        #expect(shifts.map { $0 <= 0.5 } == [true, false])
        #expect(try #require(PairedPower.pairsNeeded(shift: 0.5, deviation: 1)) < pairs)
    }
}
