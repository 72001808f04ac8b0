import Records
import Testing
import Tier

@Suite("A crash between two steps of a request", .needs("python3"), .slow, .takingTurns, .timeLimit(.minutes(10)))
struct AimedCrashTests {
    // Under so light a load, the planned crash hardly ever meets a request.
    private static let flags =
        "--clients 2 --think 50ms --warm-up 0s --timeout 20s --fault 'served+200ms kill 0 for 10ms'"

    private func store(_ way: String) -> String { OwnSystem.smallStore("steps.py", way: way, nodes: 1) }

    private func file(_ head: String, way: String) -> String {
        "\(head)\noptions: {way: \(way)}\nnodes: 1\nstart: \(OwnSystem.python("steps.py"))\n"
    }

    @Test(
        "a store must not erase first, or answer first",
        arguments: Tier.sample(1, of: ["truncating", "copying", "deferring"]))
    func brokenStore(way: String) async throws {
        let run = try await OwnSystem.run(store(way), Self.flags)
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "a crash also meets a checkpoint that needs the load's writes, and a recovery", .enabled(if: Tier.isAll),
        arguments: ["checkpointing", "folding"])
    func rareWork(way: String) async throws {
        let run = try await OwnSystem.run(store(way), Self.flags.replacing("--think 50ms", with: "--think 1ms"))
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a sound store passes, and its crashes end early")
    func soundStore() async throws {
        let run = try await OwnSystem.run(store("renaming"), Self.flags)
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.verdict.isCorrect && record.untested == nil, "\(run.result.testDescription)")
        let crashes = record.laterFaults?.count { $0.fault == "kill 0" } ?? 0
        // Its three series may have 108 together.
        #expect((3..<48).contains(crashes))
    }

    @Test(
        "a takeover gets crashes if a fault kills two nodes", .enabled(if: Tier.isAll),
        arguments: ["truncating", "renaming"])
    func takeover(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("standby.py", way: way, nodes: 2), Self.flags.replacing("kill 0", with: "kill all"))
        #expect(run.result.status == (way == "renaming" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test("a store whose cas can't create keys passes, although a series has further ones", .enabled(if: Tier.isAll))
    func casWithoutCreate() async throws {
        let run = try await OwnSystem.run(
            OwnSystem.withCas(store("renaming")),
            "--warm-up 0s --duration 3s --fault '1s kill 0 for 100ms'")
        #expect(run.records.first?.verdict.isCorrect == true, "\(run.result.testDescription)")
    }

    @Test(
        "no round takes the last copy in memory for a violation, and a node must get ready again",
        .enabled(if: Tier.isAll),
        arguments: [
            ("5", true, nil), ("5", false, "let 'ready' in the file"), ("never", true, "'ready' didn't succeed"),
        ]
            as [(String, Bool, String?)])
    func rejoining(way: String, hasTest: Bool, reason: String?) async throws {
        let keys =
            "leader: {http: /_leads, field: leads}\nstart-timeout: 15s\n"
            + (hasTest ? "ready: curl -sf $ADDRESS/_ready\n" : "")
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("rejoining.py", way: way, nodes: 2) + keys,
            Self.flags.replacing("kill 0", with: "kill leader"))
        let verdict = try #require(run.records.first?.verdict, "\(run.result.testDescription)")
        #expect(
            reason.map { verdict.reason?.contains($0) == true } ?? verdict.isCorrect, "\(run.result.testDescription)")
        if !hasTest { #expect(run.records.first?.evidence?.files.contains("history.tsv") == true) }
    }

    @Test("without the filter, a pass says that no crash was aimed", .enabled(if: Tier.isAll))
    func unfiltered() async throws {
        let run = try await OwnSystem.run(store("renaming") + "watch-connections: false\n", Self.flags)
        #expect(run.records.first?.untested?.contains("any two steps") == true, "\(run.result.testDescription)")
    }

    @Test(
        "a node that a crash leaves unable to start is quoted, but no crash cuts its process ID off",
        .enabled(if: Tier.isAll), arguments: ["versioning", "claiming"])
    func failedStart(way: String) async throws {
        let run = try await OwnSystem.run(store(way), Self.flags)
        let text = run.result.testDescription
        let isQuoted = text.contains("didn't stay up after a crash") && text.contains("version is empty")
        #expect(way == "claiming" ? run.records.first?.verdict.isCorrect == true : isQuoted, "\(text)")
    }

    @Test("a pass names a file whose writes no crash can be aimed at", .enabled(if: Tier.isAll))
    func mappedMemory() async throws {
        let run = try await OwnSystem.run(store("mapping"), Self.flags)
        #expect(
            run.records.first?.untested?.contains("'index' through mapped") == true, "\(run.result.testDescription)")
    }

    @Test(
        "SQLite commits two files together only with a journal", .enabled(if: Tier.isAll),
        arguments: ["journal", "wal"])
    func bank(way: String) async throws {
        let head = "service: bank\npromise: atomic\nclient:\n  adapter: \(OwnSystem.python("bank_adapter.py"))"
        let run = try await OwnSystem.run(file(head, way: way), Self.flags)
        #expect(run.result.status == (way == "journal" ? 0 : 4), "\(run.result.testDescription)")
    }

    @Test("a lock that is stored before its lease gets no pass", .enabled(if: Tier.isAll))
    func lock() async throws {
        let head = OwnSystem.oneLogLocks.replacing("fenced", with: "exclusive")
        let run = try await OwnSystem.run(file(head, way: "leasing"), Self.flags + " --lease 4s")
        let reason = run.records.first?.verdict.reason
        #expect(reason?.contains(/still held|never granted again/) == true, "\(run.result.testDescription)")
    }
}
