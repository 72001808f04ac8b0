import Foundation
import Records
import Reporting
import Testing
import Tier

@Suite("Histograms, sweeps, fairness and comparisons, for each family in each format", .slow, .takingTurns)
struct ThreeMeasuresTests {
    private static let simulated = "--runtime simulator --duration 60ms"
    private static let families = [
        ("raft", "zab", simulated + " --key-count 8"), ("lock-server", "redis-lock", simulated + " --keys single"),
        ("mcs", "pthread", "--duration 90ms"), ("ring", "jump", "--duration 90ms --key-count 1000"),
        ("2pc", "saga", simulated + " --key-count 100"),
    ]

    /// The files of a run, and the first screens of a terminal, the page and Markdown.
    private struct Output {
        let results: LoadedResults
        let screens: [String]
        private let folder: URL

        init(_ results: LoadedResults, in folder: URL) throws {
            self.results = results
            self.folder = folder
            try Report.write(results, to: folder.path)
            let files = try ["report.html", "report.md", "summary.md"].map {
                try String(contentsOf: folder.appending(path: $0), encoding: .utf8)
            }
            screens =
                [Report.glance(at: results, in: TextStyle(width: 80))]
                + files.map { $0.components(separatedBy: "<details")[0] }
            #expect(screens[0].split(separator: "\n").allSatisfy { $0.count <= 80 })
            #expect(!files[2].contains("![") && !files[2].contains("<details") && !files[2].contains("±?"))
        }

        func expectOnEveryScreen(_ phrases: String...) {
            for screen in screens {
                #expect(phrases.filter { !screen.contains($0) } == [], "\(screen.suffix(3_000))")
            }
        }

        func column(_ name: String, of table: String) throws -> [String] {
            let text = try String(contentsOf: folder.appending(path: "tables/\(table).csv"), encoding: .utf8)
            let rows = text.split(whereSeparator: \.isNewline).map { $0.components(separatedBy: ",") }
            let place = try #require(rows[0].firstIndex(of: name))
            return rows.dropFirst().map { $0[place] }
        }
    }

    @Test("no cell of that table is empty", arguments: families)
    func everyCell(one: String, other: String, flags: String) async throws {
        try await TemporaryFolder.with { folder in
            let warmUp = one == "ring" ? "" : "--warm-up 0s"
            let line =
                "coordbench run \(one) \(other) --concurrency 1..4 \(flags) \(warmUp) --allow-debug --allow-invalid -o all"
            let run = try await Command.run(Command.arguments(of: line), in: folder)
            let all = try ResultsFolder.load(from: folder.appending(path: "all").path)
            try #require(all.records.count == 6, "\(run.testDescription)")
            func output(_ name: String, _ records: some Sequence<TrialRecord>) throws -> Output {
                try Output(
                    LoadedResults(path: name, run: all.run, records: Array(records)), in: folder.appending(path: name))
            }

            let sweep = try output("sweep", all.records)
            let users = all.records[5].plan.runsThreads ? "threads" : "clients"
            sweep.expectOnEveryScreen(" over \(users)", one, other)
            #expect(sweep.screens[1].contains("<polyline") && sweep.screens[2].contains("![Over \(users)]"))
            #expect(try sweep.column("clients", of: "trials") == ["1", "1", "2", "2", "4", "4"])

            let single = try output("single", all.records.suffix(1))
            single.expectOnEveryScreen("Histogram of the", "p99.9", "fairness", "even share")
            #expect(single.screens[0].count(where: \.isNewline) <= 35)
            #expect(
                try single.column("count", of: "buckets").compactMap { UInt64($0) }.reduce(0, +)
                    == all.records[5].allOperations.completed)
            #expect(try single.column("client", of: "clients") == ["0", "1", "2", "3"])

            var rivals = all.records.suffix(2)
            for place in rivals.indices { rivals[place].plan.givenAnswer = "fairness_jain" }
            let compared = try output("compared", rivals)
            compared.expectOnEveryScreen("fairness", one, other)
            #expect(compared.screens[0].contains(/\|\d+ [nµm]?s/) && compared.screens[1].contains("Histograms of the"))
            #expect(try compared.column("fairness_jain", of: "trials").compactMap { Double($0) }.count == 2)
        }
    }

    @Test("a lock's bare percentile is that of its acquires, and its sweep may begin with one client")
    func lock() async throws {
        let run =
            "coordbench run lock-server --runtime simulator --hold 5ms --keys single --duration 1s --allow-invalid"
        let result = try await Command.script(
            """
            \(run) --fail-if 'p50 > 10ms' 2>&1 | grep -c 'failed: .*p50'
            \(run) --clients 1,4 --answer fairness >/dev/null; echo $?
            """)
        #expect(result.output == "1\n0\n", "\(result.testDescription)")
    }

    @Test("a user's own summary.md stays")
    func foreignSummary() async throws {
        let result = try await Command.script(
            "mkdir r; echo mine >r/summary.md; coordbench run raft \(Self.simulated) --allow-invalid -o r >&2 && cat r/summary.md"
        )
        #expect(result.output == "mine\n", "\(result.testDescription)")
    }

    @Test("a ring that doesn't fit into memory is refused before it runs")
    func memory() async throws {
        let result = try await Command.script("ulimit -v 2097152; coordbench run ring --key-count 67108864 --dry-run")
        result.expect(status: 64, error: "of memory")
    }
}
