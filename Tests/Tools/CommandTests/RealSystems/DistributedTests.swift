import Foundation
import Glibc
import Records
import Testing
import Tier

/// A run of the command under `mpirun`: on hosts that are network namespaces, or on local ranks without the rights for
/// those.
private struct RankRun {
    static let store = Command.package.appendingPathComponent("Tests/Tools/CommandTests/RealSystems/small_store.py")
        .path
    private static let script = Command.package.appendingPathComponent("Benchmarks/hosts").path

    static let hasHosts: Bool = {
        let process = try? Process.run(URL(fileURLWithPath: script), arguments: ["1", "true"])
        process?.waitUntilExit()
        // Any other failure is a defect of the script, which the tests must meet.
        let isUnavailable = process?.terminationStatus == 69
        if isUnavailable {
            print("note: without namespaces, distributed runs are tested on local ranks")
        }
        return !isUnavailable
    }()

    let result: Command.Result
    let records: [TrialRecord]

    /// - Parameters:
    ///   - line: the arguments of `coordbench`.
    ///   - flaw: that of a store which runs meanwhile, at `ADDRESS`.
    ///   - meanwhile: called with the variable that marks the run's processes.
    init(
        _ line: String, ranks: Int = 5, launcher: String = "mpirun.openmpi", store flaw: String? = nil,
        isQuick: Bool = false, meanwhile: (@Sendable (_ mark: String) -> Void)? = nil
    ) async throws {
        let local = launcher.hasSuffix("openmpi") ? " --allow-run-as-root --oversubscribe --bind-to none" : ""
        let shell =
            "exec " + (Self.hasHosts ? "'\(Self.script)' \(ranks) " : "")
            + (flaw.map { "python3 '\(Self.store)' \($0) \(Self.hasHosts ? "10.77.0.254" : "127.0.0.1") " } ?? "")
            + "\(launcher)\(Self.hasHosts ? "" : local) -n \(ranks) \"$0\" \"$@\""
        (result, records) = try await TemporaryFolder.with { output in
            let mark = "COORDBENCH_TEST=\(output.path)"
            let arguments = Command.arguments(of: "coordbench \(line) --allow-debug") + ["--output", output.path]
            let result = try await Command.run(
                arguments, in: output,
                environment: ["COORDBENCH_TEST": output.path, "COORDBENCH_QUICK": isQuick ? "1" : "0"], shell: shell
            ) { _ in
                if let meanwhile { Thread.detachNewThread { meanwhile(mark) } }
            }
            while !Self.processes(with: mark).isEmpty { try await Task.sleep(for: .milliseconds(50)) }
            let records = (try? ResultsFolder.load(from: output.path).records) ?? []
            if line.hasPrefix("run"), !records.isEmpty { #expect(try await SchemaTests.errors(in: output) == "") }
            return (result, records)
        }
    }

    /// The processes that have all of these among their variables and arguments.
    static func processes(with words: String...) -> [pid_t] {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []).compactMap { pid_t($0) }.filter {
            process in
            let bytes = ["environ", "cmdline"].flatMap { (try? AtomicFile.read("/proc/\(process)/\($0)")) ?? [] }
            let own = bytes.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
            return words.allSatisfy { word in own.contains { $0.hasPrefix(word) } }
        }
    }

    /// Waits until a run's single node serves its clients, and then for a part of the window.
    static func awaitLoad(_ mark: String) {
        while !processes(with: mark, "--client-address").contains(where: { ChildProcesses.descriptors(of: $0) > 64 }) {
            usleep(50_000)
        }
        sleep(2)
    }
}

@Suite("Runs on several hosts", .needs("etcd", "mpirun"), .slow, .takingTurns, .serialized, .timeLimit(.minutes(10)))
struct DistributedTests {
    @Test(
        "five hosts with different clocks give one record and one verdict, with the leader killed",
        .enabled(if: Tier.isAll))
    func hosts() async throws {
        let run = try await RankRun(
            "run raft raft-lock 2pc etcd --nodes 3 --threads 2 --duration 3s --warm-up 100ms --hold 2ms --allow-invalid "
                + "--fault '300ms kill leader' --fault '600ms restart leader'")
        try #require(run.records.count == 4, "\(run.result.testDescription)")
        for record in run.records {
            let ranks = try #require(record.ranks)
            #expect(record.verdict.isCorrect, "\(record.plan.variant): \(record.verdicts)")
            #expect(record.verdicts[0].basis.contains("clocks known to ±"))
            #expect(
                record.faults.allSatisfy { $0.failure == nil } && record.incidents?.contains { $0.end != nil } != true)
            #expect(ranks.map(\.clients) == [8, 8, 0, 0, 0] && ranks.map(\.nodes) == [[], [], [0], [1], [2]])
            #expect(ranks.reduce(0) { $0 + $1.arrivals.completed } == record.arrivals.completed)
            #expect(record.operations.reduce(0) { $0 + $1.latency.totalCount } == record.arrivals.completed)
            #expect(record.arrivals.isBalanced && ranks[1].arrivals.completed > 0)
            #expect(Set(ranks.map(\.hostName)).count == (RankRun.hasHosts ? 5 : 1))
        }
    }

    @Test("MPICH's ranks compare two systems under an open loop, and judge by key", .enabled(if: Tier.isAll))
    func comparison() async throws {
        let run = try await RankRun(
            "compare raft unreplicated --durability memory --rate 2000 --arrival constant --duration 200ms --warm-up 50ms "
                + "--node-ranks 2 --format json", ranks: 3, launcher: "mpirun.mpich", isQuick: true)
        try #require(run.records.count >= 6, "\(run.result.testDescription)")
        #expect(throws: Never.self) { try JSONSerialization.jsonObject(with: Data(run.result.output.utf8)) }
        for record in run.records {
            #expect(
                record.verdict.isCorrect && record.verdicts[0].basis.contains("by key on 2 ranks"), "\(record.verdicts)"
            )
            #expect(record.arrivals.offered == 400)
        }
    }

    @Test(
        "a stale read that no single host can see is caught",
        .enabled(if: RankRun.hasHosts, "it needs network namespaces"),
        arguments: ["honest", "stale"])
    func staleReads(flaw: String) async throws {
        let run = try await RankRun(
            "run --connect ADDRESS --requests 20000 --duration 2m --warm-up 0s --allow-invalid", ranks: 2, store: flaw)
        #expect(run.result.status == (flaw == "stale" ? 4 : 0), "\(run.result.testDescription)")
    }

    @Test(
        "a user that misses its own last write is caught, on one host and on ranks with uncertain clocks",
        .enabled(if: Tier.isAll))
    func ownWrite() async throws {
        let line = "run --connect ADDRESS --clients 2 --key-count 100 --requests 10000 --duration 2m --warm-up 0s"
        let run = try await RankRun("\(line) --load-ranks 1,2", ranks: 3, store: "forgetful")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
        #expect(try await Self.alone(line, store: "forgetful").status == 4)
    }

    private static func alone(_ line: String, store flaw: String) async throws -> Command.Result {
        try await TemporaryFolder.with { folder in
            try await Command.run(
                Command.arguments(of: "coordbench \(line) --allow-debug --allow-invalid"), in: folder,
                shell: "exec python3 '\(RankRun.store)' \(flaw) 127.0.0.1 \"$0\" \"$@\"")
        }
    }

    @Test("a rank that dies ends the run, which names it and keeps what was measured", .enabled(if: Tier.isAll))
    func death() async throws {
        let run = try await RankRun("run unreplicated --clients 64 --duration 5m --warm-up 0s", ranks: 3) { mark in
            RankRun.awaitLoad(mark)
            for worker in RankRun.processes(with: mark, "OMPI_COMM_WORLD_RANK=1", "COORDBENCH_WORKER=") {
                kill(worker, SIGKILL)
            }
        }
        run.result.expect(status: 69, error: "was killed by signal 9")
        let record = try #require(run.records.first)
        #expect(record.isInterrupted && record.verdict.reason?.hasPrefix("rank 1 (") == true)
        #expect(record.warnings.contains("the figures lack the 32 clients of rank 1") && record.arrivals.completed > 0)
    }

    @Test("Ctrl-C of mpirun saves what was measured, and leaves no process", .enabled(if: Tier.isAll))
    func interrupted() async throws {
        let run = try await RankRun("run unreplicated --clients 64 --duration 5m --warm-up 0s", ranks: 3) { mark in
            RankRun.awaitLoad(mark)
            for launcher in RankRun.processes(with: mark, "mpirun.openmpi")
            where AtomicFile.linkTarget("/proc/\(launcher)/exe")?.hasSuffix("run") == true { kill(launcher, SIGINT) }
        }
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.isInterrupted && record.arrivals.completed > 0 && !record.verdict.isViolated)
    }

    @Test("a dry run shows the hosts, and too few ranks are refused")
    func planning() async throws {
        let shown = try await RankRun("run raft --dry-run", ranks: 4).result
        #expect(shown.status == 0 && shown.output.contains("plan and report, 16 clients"), "\(shown.testDescription)")
        try await RankRun("run raft", ranks: 3).result.expect(status: 64, error: "needs 4 ranks")
    }

    @Test("ranks of different builds refuse to run")
    func builds() async throws {
        let shell = """
            cp "$0" other && echo >>other &&
            mpirun.openmpi --allow-run-as-root --oversubscribe -n 1 "$0" "$@" : -n 1 ./other "$@"
            """
        try await TemporaryFolder.with { folder in
            try await Command.run(["run", "unreplicated"], in: folder, shell: shell).expect(
                status: 69, error: "runs another build")
        }
    }

    @Test("under a launcher without its library, or without a launcher, the message says what to do")
    func withoutSupport() async throws {
        try await Command.run(["run", "raft"], environment: ["PMI_SIZE": "5", "COORDBENCH_MPI": "/none/libmpi.so"])
            .expect(status: 69, error: "no MPI library can be loaded")
        try await Command.run(["run", "raft", "--load-ranks", "1"]).expect(status: 64, error: "start it with mpirun")
    }

    @Test("an error of a server that has done the write is no violation")
    func errorAfterWrite() async throws {
        let result = try await Self.alone(
            "run --connect ADDRESS --requests 5000 --key-count 20 --warm-up 0s", store: "errors")
        #expect(result.status == 0, "\(result.testDescription)")
    }
}
