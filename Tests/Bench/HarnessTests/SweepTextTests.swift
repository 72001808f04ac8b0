import InputFiles
import Records
import Systems
import Testing

@testable import Harness

@Suite("Sweeps as people type them")
struct SweepTextTests {
    private func trials(_ system: String, _ flags: [(field: TrialSetting, values: [String])] = []) throws
        -> [PlannedTrial]
    {
        try RunRequest(arguments: [system], flags: flags).plan(catalogue: .all).trials
    }

    @Test(
        "a range doubles up to its bound",
        arguments: [
            ("1..8", [1, 2, 4, 8]), ("3..10", [3, 6, 10]), ("1..256x4", [1, 4, 16, 64, 256]),
            ("1,16..64", [1, 16, 32, 64]), ("250..1k", [250, 500, 1_000]),
        ])
    func ranges(text: String, expected: [Int]) throws {
        #expect(try trials("ring", [(.clients, [text])]).map(\.clients) == expected)
    }

    @Test("a range without an end is refused", arguments: ["0..8", "8..1", "1..8x1", "1..", "1..8ms"])
    func wrongRanges(text: String) {
        #expect(throws: ScenarioError.self) { try trials("ring", [(.clients, [text])]) }
    }

    @Test("a range of sizes stays a distribution unless it has a factor")
    func sizes() throws {
        #expect(try trials("raft", [(.valueSize, ["64..1024"])]).count == 1)
        #expect(try trials("raft", [(.valueSize, ["64..1KiBx4"])]).count == 3)
    }

    @Test("an option takes a list or a range")
    func options() throws {
        #expect(
            try trials("ring[vnodes=16,64..128,zones=2]").map { $0.system?.options["vnodes"] } == ["16", "64", "128"])
        #expect(throws: ScenarioError.self) { try trials("ring[vnodes=1,024]") }
    }

    @Test("--threads on a thread lock points to --clients")
    func threads() {
        let error = #expect(throws: ScenarioError.self) { try trials("mcs", [(.threads, ["1,2,4"])]) }
        #expect(error?.description.contains("use --clients") == true)
    }
}
