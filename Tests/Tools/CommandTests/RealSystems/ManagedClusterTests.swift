import Foundation
import Glibc
import Records
import Testing
import Tier

@Suite(
    "Managed clusters of real systems", .needs("redis-server", "etcd", "zookeeper", "postgresql"), .slow, .takingTurns,
    .serialized, .timeLimit(.minutes(20)))
struct ManagedClusterTests {
    private static let light = "--clients 4 --think 5ms --key-count 4 --warm-up 0s"

    @Test("systems that are named together get one durability, and their records say what ran")
    func together() async throws {
        let run = try await RealRun.showing("etcd postgresql redis unreplicated --nodes 1 \(Self.light)")
        #expect(run.records.map(\.plan.durability) == [.synced, .synced, .synced, .synced])
        for record in run.records.prefix(3) {
            #expect(record.subjectVersion?.hasPrefix(record.plan.variant + " ") == true)
            #expect(record.serverSettings?.isEmpty == false)
            #expect(record.server.processorNanoseconds ?? 0 > 0)
            #expect(record.server.peakResidentBytes ?? 0 > 1 << 20)
        }
    }

    @Test(
        "clients go on after a member is killed, restarted, paused and resumed",
        arguments: Tier.sample(
            1,
            of: [
                "etcd[election-ms=500] --mix get=2,put=1,cas=1,delete=1", "postgresql-2pc --mix transfer=9,overdraft=1",
            ]))
    func faults(_ system: String) async throws {
        let faults = ["500ms kill leader", "1s restart", "3s pause 0", "3500ms resume 0"].map { "--fault '\($0)'" }
        try await RealRun.showing("\(system) \(Self.light) --timeout 2s \(faults.joined(separator: " "))", seconds: 15)
        {
            $0.verdict.isCorrect && $0.faults.allSatisfy { $0.failure == nil } && $0.incidents == nil
                && $0.serverErrors != nil && $0.availability.last?.kinds.contains { $0.answered > 0 } == true
        }
    }

    @Test(
        "Redis works as a cluster and as independent servers",
        arguments: [
            "redis[mode=cluster,failure-ms=10000] --mix get=2,put=1,cas=1,delete=1,increment=1,append=1",
            "redis-server-redlock --nodes 3 --hold 10ms",
        ])
    func redis(_ system: String) async throws { try await RealRun.showing("\(system) \(Self.light)") }

    @Test("no server outlives the command, not even a paused one", arguments: Tier.sample(1, of: [SIGINT, SIGKILL]))
    func leftBehind(_ signal: Int32) async throws {
        try await TemporaryFolder.with { folder in
            @Sendable func states() -> [Substring] {
                ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { process in
                    let place = try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(process)/cwd")
                    guard place?.contains("\(folder.lastPathComponent)/out/data/") == true else { return nil }
                    let facts = try? String(contentsOfFile: "/proc/\(process)/stat", encoding: .utf8)
                    return facts?.split(separator: ") ").last?.prefix(1)
                }
            }
            let line = "coordbench run redis --think 50ms --duration 10m --fault '100ms pause 0' --allow-debug -o out"
            let result = try await Command.run(Command.arguments(of: line), in: folder) { process in
                let id = process.processIdentifier
                Thread.detachNewThread {
                    while kill(id, 0) == 0, !states().contains("T") { usleep(100_000) }
                    kill(id, signal)
                }
            }
            #expect(result.status == (signal == SIGINT ? 130 : -SIGKILL))
            while !states().isEmpty { try await Task.sleep(for: .milliseconds(200)) }
        }
    }

    @Test(
        "what can't be started is refused with its cause",
        arguments: [
            ("etcd[program=/nowhere]", 69, "there is no program etcd at /nowhere"),
            ("etcd[program=/bin/ls] --nodes 1", 69, "unrecognized option '--name=node0'"),
            ("zookeeper[program=/bin]", 69, "is no distribution of ZooKeeper"),
            ("etcd --durability memory", 64, "with durability synced or buffered"),
            ("consul --value-size 600k", 64, "take values of at most 524288 bytes"),
            ("etcd --fault '1s clock jump 0 1s'", 64, "its clock can't be moved"),
            ("redis[mode=cluster] --nodes 2", 64, "a cluster needs at least 3 primaries"),
            ("raft --connect etcd://127.0.0.1:1", 64, "raft can't be reached at etcd://"),
            ("--connect http://127.0.0.1:1", 64, "doesn't say which system this is"),
            ("--connect etcd://127.0.0.1:1?cacret=x", 64, "no option 'cacret'"),
        ] as [(String, Int32, String)])
    func refusals(_ line: String, _ status: Int32, _ message: String) async throws {
        try await RealRun(line).result.expect(status: status, error: message)
    }

    @Test("two programs can be compared by their paths")
    func programs() async throws {
        let result = try await Command.run(["compare", "etcd", "etcd[program=/opt/etcd]", "--dry-run"])
        #expect(result.status == 0, "\(result.testDescription)")
    }

    @Test("a missing server gets the command that installs it, and can be left out")
    func missing() async throws {
        let bare = ["PATH": "/nowhere"]
        try await RealRun("etcd raft", environment: bare).result.expect(
            status: 69, error: "apt-get install etcd-server")
        let plan = try await RealRun("etcd raft --skip-missing --dry-run", environment: bare).result
        plan.expect(status: 0, error: "etcd is left out")
        #expect(plan.output.contains("raft") && !plan.output.contains("etcd"))
    }

    @Test(
        "writes to etcd's watchers go on while a follower is silent, or cut off with a watcher",
        .enabled(if: Tier.isAll),
        arguments: Tier.sample(1, of: ["pause follower", "partition follower,c0|rest"]))
    func watchersBesideFault(fault: String) async throws {
        let run = try await RealRun(
            "etcd-watch --fault '200ms \(fault)' --timeout 1s --think 50ms --duration 10s --warm-up 100ms")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        let answered = record.sides.first?.last?.kinds.first?.answered ?? 0
        // Each of the 16 users may get one answer as the fault strikes, and one after the window.
        #expect(answered > 32 && !record.verdict.isViolated, "\(run.result.testDescription)")
    }

    @Test("Redis that restarts without a log isn't blamed for its lost keys")
    func restartWithoutLog() async throws {
        let line =
            "redis --durability memory --clients 2 --think 10ms --warm-up 0s --fault '500ms kill 0; 600ms restart 0'"
        try await RealRun.showing(line, seconds: 3) { $0.breach?.contains("--durability synced") == true }
    }
}
