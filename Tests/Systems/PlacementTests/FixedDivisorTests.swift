import Testing

@testable import Placement

@Suite("Remainders without a division")
struct FixedDivisorTests {
    @Test(
        "remainders equal those of a division",
        arguments: [2, 3, 7, 64, 65_537, 1_000_003, 1 << 26, .max - 58, .max] as [UInt64])
    func equalsDivision(divisor: UInt64) {
        let fixed = FixedDivisor(divisor)
        let multiples = [1, 2, 1_000, .max / divisor].flatMap { factor -> [UInt64] in
            let multiple = divisor.multipliedReportingOverflow(by: factor).partialValue
            return [multiple &- 1, multiple, multiple &+ 1]
        }
        for number in [0, 1, .max - 1, .max] + multiples + (0..<1_000).map({ XXHash64.hash($0) }) {
            #expect(fixed.remainder(of: number) == number % divisor, "\(number)")
        }
    }
}
