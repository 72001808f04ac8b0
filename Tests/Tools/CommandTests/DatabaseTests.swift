import RESP
import Records
import Testing
import Tier

@Suite("The sharded database, through the command line", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct ShardedDatabaseTests {
    @Test("on sockets, each load keeps its promise while partitions split and move and a node restarts")
    func restless() async throws {
        let systems = ["sharded-db", "sharded-db-scan", "sharded-db-txn"].map { "\($0)[reshape-ms=100,partitions=2]" }
        let flags = "--nodes 4 --durability synced --clients 2 --think 10ms --key-count 64 --warm-up 0s"
        let faults = "--fault '300ms kill 1' --fault '400ms restart'"
        try await RealRun.showing("\(systems.joined(separator: " ")) \(flags) \(faults)", seconds: 8) { record in
            record.verdict.isCorrect && record.faults.allSatisfy { $0.failure == nil }
                && ["partition_splits", "partition_moves"].allSatisfy {
                    Metric.named($0)?.number(in: .whole(record)) != nil
                }
        }
    }

    @Test("an operator splits a partition and moves it to other nodes, and a restart finds its keys there")
    func operated() async throws {
        try await TemporaryFolder.with { folder in
            let arguments = ["sharded-db[by=range,partitions=1,replicas=1]", "--data", folder.path]
            try await ServedCluster.withNodes(arguments) { nodes, _ in
                func ask(_ line: String) async throws -> RESPValue {
                    try await ServedFolderTests.askLeader(nodes[0].address, line.split(separator: " ").map(String.init))
                }
                for line in ["SET a 1", "SET n 2", "PARTITION.SPLIT m", "PARTITION.MOVE n 2 1", "SET n 3"] {
                    #expect(try await ask(line) == .ok, "\(line)")
                }
                #expect(try await ask("RANGE a z 10") == .array([.simple("PAGE"), .bulk("m"), .bulk("a"), .bulk("1")]))
                for (line, words) in [
                    ("PARTITION.MOVE n 1 1", "different nodes"), ("RANGE a z 501", "1 to 500 keys"),
                    ("READ 9223372036854775807 1", "never issued"),
                ] {
                    let answer = try await ServedFolderTests.ask(
                        nodes[0].address, line.split(separator: " ").map(String.init))
                    #expect("\(answer)".contains(words), "\(answer)")
                }
            }
            try await ServedCluster.withNodes(arguments) { nodes, _ in
                let answer = try await ServedFolderTests.askLeader(nodes[0].address, ["GET", "n"])
                #expect(answer == .bulk("3"))
            }
        }
    }

    @Test("YCSB's workload E runs on the system that has scans")
    func workloadE() async throws {
        let files = [
            "e.properties":
                "recordcount=100\nreadproportion=0\nupdateproportion=0\nscanproportion=0.95\ninsertproportion=0.05\n"
        ]
        let plan = try await Command.script("coordbench run e.properties --dry-run", files: files)
        #expect(
            plan.status == 0 && (plan.output + plan.errors).contains("runs on sharded-db-scan"),
            "\(plan.testDescription)")
        try await Command.script("coordbench run e.properties raft", files: files).expect(
            status: 64, error: "raft has no scans")
    }

    @Test(
        "impossible settings are refused before the run",
        arguments: [
            ("run 'sharded-db[replicas=5]'", "at least 5 nodes"),
            ("run sharded-db-scan --key-count 20M", "lower --key-count"),
        ])
    func refused(line: String, words: String) async throws {
        try await Command.script("coordbench \(line)", files: [:]).expect(status: 64, error: words)
    }
}
