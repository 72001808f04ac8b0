import ProtocolKit
import Testing
import Workload

@testable import RealSystems

@Suite("The judge of watches")
struct WatchJudgeTests {
    /// Judges four acknowledged writes at the revisions 10, 20, 30 and 40.
    ///
    /// - Parameter seen: the writes that a watcher is told of; a negative one it reads as it begins again.
    private func words(_ seen: [Int], value: (Int) -> Int = { $0 }) throws -> [String] {
        let mix = try OperationMix(parsing: "notify", allowedKinds: WatchService.kinds)
        var judge = WatchJudge(options: WorkloadOptions(mix: mix), promise: .complete)
        let report = WatchReport(
            acknowledged: (1...4).map { .init(revision: 10 * $0, sequence: $0) },
            deliveries: seen.map {
                .init(
                    watcher: 0, change: .init(revision: UInt64(10 * abs($0)), sequence: UInt64(value(abs($0)))),
                    isFirst: $0 < 0)
            })
        judge.record(
            client: 0, user: 0, note: WatchedWrite(key: 0, sequence: 4, valueBytes: 8), completion: .answered(report),
            sent: 0, received: 1)
        return judge.verdicts(budgetNanoseconds: .seconds(1)).map(\.verdict.word)
    }

    @Test(
        "it finds changes that are repeated, out of order or left out",
        arguments: [
            ([-1, 2, 3, 4], ["correct", "correct"]), ([-1, 2, -4], ["correct", "correct"]),
            ([-1, 2, 2, 3], ["violated", "correct"]), ([-3, 2], ["violated", "correct"]),
            ([-1, 3, 4], ["correct", "violated"]), ([-4], ["unknown", "unknown"]),
        ])
    func order(_ seen: [Int], _ expected: [String]) throws { #expect(try words(seen) == expected) }

    @Test("it finds a value that isn't that of its revision")
    func value() throws {
        #expect(try words([-1, 99]) { min($0, 2) }[0] == "violated")
        #expect(try words([-1, 2, 3]) { min($0, 2) } == ["violated", "correct"])
    }
}
