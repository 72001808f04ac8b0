import Glibc

/// Tells `Tests/run`, which has every kind of test, from `Tests/run --all`, which adds the long sweeps.
package enum Tier {
    package static let isAll = getenv("COORDBENCH_ALL_TESTS").map { String(cString: $0) } == "1"

    /// All cases with `--all`. Otherwise the first, and others at even distances.
    package static func sample<Case>(_ count: Int, of cases: [Case]) -> [Case] {
        isAll || cases.count <= count ? cases : (0..<count).map { cases[$0 * cases.count / count] }
    }
}
