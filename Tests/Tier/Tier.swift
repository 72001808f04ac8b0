import Glibc

/// Says how the tests were started. `swift test` runs the quick ones, `Tests/run` every kind, and `--all` the long sweeps.
package enum Tier {
    package static let isAll = variable("COORDBENCH_ALL_TESTS") == "1"
    /// Whether `Tests/run` has optimised the build and installed the servers.
    package static let isSetUp = variable("COORDBENCH_TEST_BUILD") == "1"
    /// `Tests/run` takes it from the commit's files, and prints it.
    package static let rotation = variable("COORDBENCH_SAMPLE").flatMap { UInt($0) } ?? 0

    /// All cases with `--all`. Otherwise some at even distances, which change from commit to commit.
    package static func sample<Case>(_ count: Int, of cases: [Case]) -> [Case] {
        isAll ? cases : sample(count, of: cases, rotation: rotation)
    }

    package static func sample<Case>(_ count: Int, of cases: [Case], rotation: UInt) -> [Case] {
        guard cases.count > count else { return cases }
        let first = Int(rotation % UInt(cases.count))
        return (0..<count).map { (first + $0 * cases.count / count) % cases.count }.sorted().map { cases[$0] }
    }

    /// Whether this commit has the given one of so many turns. It doesn't follow the pick of cases.
    package static func hasTurn(_ turn: UInt, of turns: UInt, rotation: UInt = rotation) -> Bool {
        rotation / 1_009 % turns == turn - 1
    }

    static func variable(_ name: String) -> String? { getenv(name).map { String(cString: $0) } }
}
