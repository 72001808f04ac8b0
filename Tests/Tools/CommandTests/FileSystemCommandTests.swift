import Foundation
import Records
import Testing
import Tier

@Suite("The file system, through the command line", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct FileSystemCommandTests {
    private func figure(_ name: String, _ record: TrialRecord) -> Double {
        Metric.named(name)?.number(in: .whole(record)) ?? .nan
    }

    @Test("a file that was put is listed and got back, and each failure has its reason and leaves no file")
    func commands() async throws {
        let system = "file-system[name-nodes=1,block-bytes=1048576,capacity-bytes=5000000]"
        try await ServedCluster.withNodes([system, "--nodes", "4", "--isolation", "shared"]) { nodes, _ in
            try await TemporaryFolder.with { folder in
                func files(_ line: String) async throws -> Command.Result {
                    try await Command.run(
                        Command.arguments(of: "coordbench files \(line) --connect \(nodes[2].address)"), in: folder)
                }
                let data = Data((0..<100_003).map { UInt8(truncatingIfNeeded: $0 / 3) })
                let large = (0..<25).reduce(into: Data()) { all, _ in all.append(data) }
                try large.write(to: folder.appending(path: "large"))
                for line in ["put large /a/one", "put /dev/null /a/b/empty", "get /a/one copy"] {
                    let result = try await files(line)
                    try #require(result.status == 0, "\(result.testDescription)")
                }
                let isEqual = try Data(contentsOf: folder.appending(path: "copy")) == large
                #expect(isEqual)
                try await files("put large /a/two").expect(status: 74, error: "no space")
                try await files("put large /a/one").expect(status: 73, error: "exists already")
                try await files("put large /a//b").expect(status: 64, error: "no empty name")
                try await files("put absent /a/three").expect(status: 65, error: "absent")
                try await files("get /a/two copy").expect(status: 65, error: "no such file")
                try await files("get /a copy").expect(status: 64, error: "is a directory")
                #expect(try await files("list /a").output == "1\tb/\n2500075\tone\n")
            }
        }
    }

    @Test("a file that would outgrow its limit is refused")
    func tooLarge() async throws {
        let arguments = [
            "file-system[name-nodes=1,replicas=1,file-bytes=1000]", "--nodes", "2", "--isolation", "shared",
        ]
        try await ServedCluster.withNodes(arguments) { nodes, _ in
            try await Command.run(["files", "put", "/dev/zero", "/f", "--connect", nodes[0].address])
                .expect(status: 74, error: "too large")
        }
    }

    @Test("after a data node's death its blocks are copied, and the report says how long that took")
    func repair() async throws {
        let run = try await RealRun(
            "file-system[dead-ms=300] --runtime simulator --durability synced --mix read --value-size 4096 --clients 8 "
                + "--rate 500/s --warm-up 1s --duration 2s --fault '500ms kill data-node'")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.verdict.isCorrect && record.verdicts.count == 2)
        #expect(
            (3e8...1e9).contains(figure("redundancy_restored_ns", record)) && figure("recopied_bytes", record) >= 65_536
        )
        #expect((1.5...2).contains(figure("read_mib_per_s", record)))
        #expect(
            run.result.output.contains("a data-node was killed")
                && run.result.output.contains("redundancy was restored"))
    }

    @Test(
        "a run that loses every replica after its last read isn't correct",
        arguments: Tier.sample(1, of: ["memory", "synced"]))
    func allReplicasLost(durability: String) async throws {
        let kills = (3...6).map { "--fault '1s kill \($0)'" }.joined(separator: " ")
        let run = try await RealRun(
            "file-system --runtime simulator --durability \(durability) --mix write --value-size 4096 --clients 4 "
                + "--think 2ms --duration 2s \(kills) --fault '1.5s restart'")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.verdict.isCorrect == (durability == "synced"), "\(run.result.testDescription)")
    }

    @Test("the final reads are those of the users that have written, on any generator", .enabled(if: Tier.isAll))
    func finalReadsOfOtherGenerator() async throws {
        let kills = (3...6).map { "--fault '1s kill \($0)'" }.joined(separator: " ")
        let run = try await RealRun(
            "file-system --threads 2 --population '1 mix stat think 10ms' --population '1 mix write think 50ms' "
                + "--value-size 4096 --timeout 3s --duration 3s \(kills)")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(
            record.verdict.reason?.contains("couldn't be read when the run ended") == true,
            "\(run.result.testDescription)")
    }

    @Test(
        "the loss of logs shows too, though hanging appends use up the time for the epilogue", .enabled(if: Tier.isAll),
        arguments: 2...3)
    func logsLost(seed: Int) async throws {
        let kills = (3...6).map { "--fault '1s kill \($0)'" }.joined(separator: " ")
        let run = try await RealRun(
            "file-system --mix append=98,read=2 --clients 2 --think 2ms --value-size 4096 --timeout 3s "
                + "--seed \(seed) --duration 3s \(kills)")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(
            record.verdict.reason?.contains("couldn't be read when the run ended") == true,
            "\(run.result.testDescription)")
    }

    @Test(
        "impossible settings are refused before the run",
        arguments: [
            ("run file-system --nodes 5", "at least 6 nodes"), ("run file-system --value-size 16..64", "one size"),
            ("files get /a --connect 127.0.0.1:1", "get PATH LOCAL"),
        ])
    func refused(line: String, words: String) async throws {
        try await Command.script("coordbench \(line)", files: [:]).expect(status: 64, error: words)
    }
}
