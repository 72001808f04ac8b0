import Isolation
import Records
import Testing
import Tier

@Suite("Transactions through the command line", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct TransactionTests {
    private static let stale = """
        {:process 0, :type :invoke, :f :txn, :value [[:append 5 1]]}
        {:process 0, :type :ok, :f :txn, :value [[:append 5 1]]}
        {:process 1, :type :invoke, :f :txn, :value [[:r 5 nil]]}
        {:process 1, :type :ok, :f :txn, :value [[:r 5 []]]}
        """
    private static let bank = "{:process 0, :type :invoke, :f :read} {:process 0, :type :ok, :f :read, :value {0 9}}"

    @Test(
        "check gives each verdict and each mistake its exit code",
        arguments: [
            (stale, "--model list-append --svg v.svg; grep -q 'missed T1' v.svg", 0, "G-single-realtime"),
            (stale, "--model append", 4, "T1 had committed before T3 began"),
            (stale, "--model list-append --consistency serializable", 0, "strongest level met: serializable"),
            (stale, "--model list-append --format json", 4, "\"strongestLevel\""),
            (stale, "--model list-append --most-operations 1", 5, "more than 1 operations"),
            (stale + "\n" + stale, "--model list-append", 65, "h:5: the append of 1 to key 5 is also in"),
            (stale, "--model rw-register", 65, "--model list-append knows it"),
            (stale, "--model list-append --consistency session", 64, "but against read-uncommitted"),
            (stale, "--model list-append --consistency strong-snapshot-isolation", 4, "G-single-realtime"),
            ("0 :invoke :add 7\n0 :ok :add 7\n1 :invoke :read nil\n1 :ok :read #{}", "--model set", 4, "lost elements"),
            (stale, "--model set --consistency session", 64, "but against linearizable, eventual"),
            (stale, "--model kv --consistency serializable", 64, "but against linearizable"),
            (stale, "--model list-append --total 1", 64, "only model bank"),
            (bank, "--model bank --total 10", 4, "a total of 9, not 10"),
        ])
    func check(history: String, flags: String, status: Int32, words: String) async throws {
        let result = try await Command.script("coordbench check h \(flags)", files: ["h": history])
        #expect(result.status == status && (result.output + result.errors).contains(words), "\(result.testDescription)")
    }

    @Test(
        "with default flags, each level shows the anomalies that Hermitage documents for PostgreSQL",
        .needs("postgresql"),
        arguments: Tier.sample(1, of: [("mvcc", "snapshot-isolation"), ("postgresql-txn", "repeatable-read")]))
    func levels(system: String, middle: String) async throws {
        let expected: [String: Set<Anomaly>] = [
            "read-committed": [.lostUpdate, .single, .writeSkew], middle: [.writeSkew], "serializable": [],
        ]
        for (level, anomalies) in expected {
            func seen(_ record: TrialRecord) -> Set<Anomaly> {
                Set(Anomaly.allCases.filter { record.extra($0.figureName) == 1 }).subtracting([.nonadjacent, .realTime])
            }
            try await RealRun.showing("\(system)[level=\(level)] --warm-up 0s", requests: 2_000) {
                $0.verdict.isCorrect && seen($0) == anomalies
            }
        }
    }

    @Test(
        "commits outlast a crash of each node with its real log", .enabled(if: Tier.isAll),
        arguments: Tier.sample(1, of: ["mvcc[checkpoint=100]", "percolator"]))
    func restarts(system: String) async throws {
        let faults = (0..<3).map {
            "--fault '\(300 * $0 + 200)ms kill \($0)' --fault '\(300 * $0 + 300)ms restart \($0)'"
        }
        let line =
            "\(system) --durability synced --clients 4 --in-flight 2 --think 50ms --warm-up 0s \(faults.joined(separator: " "))"
        try await RealRun.showing(line, seconds: 18) {
            $0.verdict.isCorrect && $0.faults.allSatisfy { $0.failure == nil }
        }
    }
}
