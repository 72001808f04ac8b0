/// The p-value of Fisher's sign-flip permutation test on the mean of paired differences, which must not be empty.
///
/// It is exact up to 20 pairs, and leaves `generator` untouched then. Above that it uses `draws` random sign patterns
/// and the observed one.
public func signFlipPValue(
    _ differences: [Double], alternative: Alternative = .different,
    generator: inout some RandomNumberGenerator, draws: Int = 100_000
) -> Double {
    precondition(!differences.isEmpty && draws > 0, "a test needs differences and draws")
    let observed = differences.reduce(0, +)
    // Sums that differ only by the order of addition must compare as equal.
    let slack = 1e-12 * differences.reduce(0) { $0 + abs($1) }
    var above = 0
    var below = 0
    func count(_ sum: Double) {
        if sum >= observed - slack { above += 1 }
        if sum <= observed + slack { below += 1 }
    }
    let patterns: Int
    if differences.count <= 20 {
        patterns = 1 << differences.count
        for pattern in 0..<patterns {
            var sum = 0.0
            for (bit, difference) in differences.enumerated() {
                sum += pattern >> bit & 1 == 0 ? difference : -difference
            }
            count(sum)
        }
    } else {
        patterns = draws + 1
        count(observed)
        for _ in 0..<draws {
            var sum = 0.0
            for start in stride(from: 0, to: differences.count, by: 64) {
                var bits = generator.next()
                for difference in differences[start..<min(start + 64, differences.count)] {
                    sum += bits & 1 == 0 ? difference : -difference
                    bits >>= 1
                }
            }
            count(sum)
        }
    }
    return alternative.pValue((Double(below) / Double(patterns), Double(above) / Double(patterns)))
}
