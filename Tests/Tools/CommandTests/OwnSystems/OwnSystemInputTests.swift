import Foundation
import Records
import Testing
import Tier

@Suite(
    "Commands and answers of a system file that go wrong", .needs("python3"), .slow, .takingTurns,
    .timeLimit(.minutes(20)))
struct OwnSystemInputTests {
    private static let load = "--duration 120s --warm-up 0s --requests 300"

    private static func file(start: String, timeout: String = "60s") -> String {
        OwnSystem().text.replacing(/start: .*/, with: "start-timeout: \(timeout)\nstart: >\n  \(start)")
    }

    @Test(
        "a node that doesn't come up is named with its output, and leaves no process",
        arguments: [
            ("no-such-program", "60s", "no-such-program: not found"),
            ("trap '' TERM; echo deaf; sleep 600", "1s", "wasn't ready within 1 s: Connection refused"),
            ("setsid sleep 600 9<&- &", "60s", "a node must stay in the foreground"),
        ])
    func badStart(command: String, timeout: String, message: String) async throws {
        try await OwnSystem.run(Self.file(start: command, timeout: timeout), Self.load).result.expect(
            status: 69, error: message)
    }

    @Test("a node that doesn't start is reported without its command")
    func hiddenCommand() async throws {
        let run = try await OwnSystem.run(Self.file(start: "UNUSUAL=S3CRET no-such-program"), Self.load)
        #expect(run.result.status == 69 && !run.result.errors.contains("S3CRET"), "\(run.result.testDescription)")
    }

    @Test("a node that ends by itself is reported without the passwords of its command")
    func passwords() async throws {
        let start = """
            echo A_PASSWORD=S3CRET; test -e "$DATA/ran" && exit 3; touch "$DATA/ran"; \
            exec env UNUSUAL=S3CRET python3 '\(OwnSystem.script)' http
            """
        let run = try await OwnSystem.run(
            Self.file(start: start),
            "--duration 3s --warm-up 0s --timeout 1s --fault '1s kill 0' --fault '1.1s restart 0'")
        let stored = String(decoding: try JSONEncoder().encode(run.records), as: UTF8.self)
        #expect(
            stored.contains("ended after its restart; its last output: A_PASSWORD=***"), "\(run.result.testDescription)"
        )
        #expect(!stored.contains("S3CRET"))
    }

    @Test("the self-test shows the request and the answer that the file doesn't expect")
    func selfTest() async throws {
        let text = OwnSystem().text.replacing("get: {path: /read/$KEY}", with: "get: {path: /read/$KEY, missing: 410}")
        let run = try await OwnSystem.run(text + "start-timeout: 12s\n", Self.load)
        run.result.expect(status: 69, error: "request  GET /read/coordbench-")
        run.result.expect(status: 69, error: "answer   HTTP 404")
    }

    @Test(
        "an adapter that breaks the protocol is named, and never correct",
        arguments: [
            ("garbage", "printed a line that is no message: hello"), ("two-answers", "answered a request twice"),
            ("no-answer", "never answered"),
        ])
    func badAdapter(lie: String, message: String) async throws {
        let run = try await OwnSystem(client: .adapter, lie: lie, every: 1_200).run(Self.load + " --timeout 1s")
        let reasons = run.result.errors + run.records.map { "\($0.verdict)" }.joined()
        #expect([5, 69].contains(run.result.status) && reasons.contains(message), "\(run.result.testDescription)")
    }

    @Test("a term that the leader's answer lacks is named")
    func wrongTerm() async throws {
        let leader = #"leader: {command: "echo '{\"leader\": 0}'", field: leader, term: epoch}"#
        let text = OwnSystem().text.replacing("nodes: 1", with: "nodes: 3") + "start-timeout: 12s\n\(leader)\n"
        try await OwnSystem.run(text, Self.load).result.expect(status: 69, error: "term: is epoch, but")
    }

    @Test("an endless line of an adapter ends the run")
    func endlessLine() async throws {
        let text = OwnSystem(client: .adapter).text.replacing(
            /adapter: .*/, with: "adapter: echo oops >&2; exec cat /dev/zero")
        let run = try await OwnSystem.run(text, Self.load)
        run.result.expect(status: 69, error: "printed a line of more than 16 MiB\n  its last output:\n    oops")
    }

    @Test("a partition of nodes that don't dial their peers is missed, and proves nothing")
    func missedPartition() async throws {
        // All three nodes are one store behind proxies, which is correct without any link.
        try await OwnServers.with { servers in
            let port = try servers.port()
            try await servers.start(
                "HOST=127.0.0.1 PORT=\(port) exec python3 '\(OwnSystem.script)' http",
                until: "curl -s 127.0.0.1:\(port)/read/a")
            let proxy = Command.package.appendingPathComponent("Tests/Tools/CommandTests/RealSystems/split_brain.py")
                .path
            let run = try await OwnSystem.run(
                Self.file(start: "python3 '\(proxy)' $PORT \(port) \(port) 0"),
                "--nodes 3 --key-count 10 --warm-up 0s --duration 1s --fault '300ms partition 0|rest'")
            #expect(
                run.result.status == 5 && run.records.first?.verdict.isUnknown == true, "\(run.result.testDescription)")
            #expect(run.records.first?.faults.first?.failure?.contains("$PEERS") == true)
        }
    }

    @Test("a plan says that a file ignores --durability, and that further losses of power take time")
    func plan() async throws {
        let run = try await OwnSystem().run("--durability synced --fault '1s power-off all for 1s' --dry-run")
        #expect(run.result.errors.contains("durability has no effect on mine"), "\(run.result.testDescription)")
        #expect(run.result.output.contains("further losses of power"))
    }

    @Test("a warning names its system, unless it is about all of them")
    func subjectOfWarning() async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("one_log.py", way: "sound", nodes: 1),
            "raft --key-count 4 --think 5ms --warm-up 0s --fault 'served kill 0 for 10ms'")
        #expect(run.result.errors.contains("about a loss of power (mine"), "\(run.result.testDescription)")
    }

    @Test("an option reaches a command as a variable, and not as shell text")
    func optionIsText() async throws {
        let text = Self.file(start: "echo \"<$LIE>\"; exit 1").replacing(
            "lie: none", with: "lie: '$(echo run); echo run'")
        try await OwnSystem.run(text, Self.load).result.expect(status: 69, error: "<$(echo run); echo run>")
    }

    @Test("a results folder alone doesn't start a system file's commands")
    func resume() async throws {
        let result = try await Command.script(
            """
            coordbench run mine.yaml --nodes 1,2 --allow-debug --requests 50 --warm-up 0s --output out >/dev/null
            coordbench run --resume out
            """,
            files: [
                "mine.yaml": OwnSystem(client: .maelstrom).text.replacing("start: ", with: "start: test $NODES = 1 && ")
            ])
        result.expect(status: 64, error: "To allow that, write: coordbench run --resume out mine.yaml")
    }
}
