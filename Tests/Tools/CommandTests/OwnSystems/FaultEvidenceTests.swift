import Foundation
import Records
import Testing
import Tier

@Suite("Faults of a system file", .needs("python3"), .slow, .takingTurns, .serialized)
struct FaultEvidenceTests {
    private static let load = "--clients 2 --think 5ms --warm-up 0s --duration 3s"
    private static let crash = "--fault '500ms kill 0' --fault '600ms restart 0'"
    private static let server = "python3 '\(OwnSystem.script)' http"

    private func file(start: String) -> String {
        OwnSystem().text.replacing("start: \(Self.server)", with: "start: |\n  \(start)")
    }

    @Test(
        "a server that forgets in a restart is caught, although the load itself would not show it",
        arguments: [("lock", "--duration 5s"), ("key-value", "--mix put --key-count 1")])
    func forgetful(service: String, flags: String) async throws {
        let run = try await OwnSystem(service: service).run(
            "--clients 2 --think 5ms --warm-up 0s \(flags) \(Self.crash)")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a pause reaches a server that has detached, and the server ends with the run")
    func daemon() async throws {
        let start = "(setsid env -i PATH=\"$PATH\" MARK=$MARK HOST=$HOST PORT=$PORT \(Self.server) &); sleep 600"
        let run = try await OwnSystem.run(file(start: start), "\(Self.load) --fault '500ms pause 0'")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.faults.map(\.failure) == [nil] && record.endsWithoutService)
        #expect(!run.result.output.contains("Correct"), "\(run.result.testDescription)")
    }

    @Test("a node's processes are asked to end before they are killed")
    func lastWish() async throws {
        try await TemporaryFolder.with { folder in
            let mark = folder.appendingPathComponent("asked").path
            let start = "(trap ': > \(mark); exit' TERM; sleep 600 & wait) & exec \(Self.server)"
            let run = try await OwnSystem.run(file(start: start), "--clients 2 --warm-up 0s --duration 200ms")
            #expect(FileManager.default.fileExists(atPath: mark), "\(run.result.testDescription)")
        }
    }

    @Test("a fault that leaves another program's server at the node's port is missed", arguments: ["kill", "pause"])
    func attached(fault: String) async throws {
        try await TemporaryFolder.with { folder in
            let wish = folder.appendingPathComponent("wish").path
            let engine = Process()
            engine.executableURL = URL(fileURLWithPath: "/bin/sh")
            engine.arguments = [
                "-c", "until [ -s \(wish) ]; do sleep 0.05; done; exec env $(cat \(wish)) \(Self.server)",
            ]
            try engine.runWithSignals()
            defer { kill(engine.processIdentifier, SIGKILL) }
            let text = file(start: "echo HOST=$HOST PORT=$PORT > \(wish); sleep 600")
            let run = try await OwnSystem.run(text, "\(Self.load) --fault '500ms \(fault) 0'")
            let reason = run.records.first?.verdict.reason
            #expect(reason?.contains("no process of the start command") == true, "\(run.result.testDescription)")
        }
    }

    @Test(
        "a cut holds for new processes, and is missed if they dial past the relay", .needs("redis-server"),
        arguments: [false, true])
    func shortConnections(bypasses: Bool) async throws {
        try await TemporaryFolder.with { folder in
            let answers = folder.appendingPathComponent("answers").path
            let text = """
                service: key-value
                promise: linearizable
                nodes: 2
                start: |
                  FIRST=${ADDRESSES%%,*}
                  if [ $ID = 1 ]; then
                    FOLLOW="--replicaof ${FIRST%:*} ${FIRST#*:}"
                    ask() { redis-cli -h \(bypasses ? "$HOST" : "${FIRST%:*}") -p ${FIRST#*:} ping && date +%s%3N >> \(answers); }
                    while sleep 0.2; do ask & done &
                  fi
                  exec redis-server --bind $HOST --port $PORT --dir "$DATA" --repl-diskless-sync-delay 0 $FOLLOW
                client: redis
                """
            let run = try await OwnSystem.run(
                text, "--rate 50 --duration 4s --fault '1s partition 0|rest' --fault '3s heal'")
            let record = try #require(run.records.first, "\(run.result.testDescription)")
            #expect(record.validity.has(.faultMissed) == bypasses, "\(run.result.testDescription)")
            guard !bypasses else { return }
            let times = try String(contentsOfFile: answers, encoding: .utf8).split(separator: "\n").compactMap {
                Int($0)
            }.sorted()
            #expect(zip(times, times.dropFirst()).contains { $1 - $0 > 1_000 })
        }
    }

    @Test("systems that take turns get fresh servers in every block of a comparison", .needs("redis-server"))
    func starts() async throws {
        try await TemporaryFolder.with { folder in
            let path = folder.appendingPathComponent("mine.yaml").path
            let text =
                "service: key-value\npromise: linearizable\nnodes: 1\noptions: {side: [a, b]}\nclient: redis\n"
                + "start: echo >> starts; exec redis-server --bind $HOST --port $PORT --dir $DATA\n"
            try text.write(toFile: path, atomically: true, encoding: .utf8)
            let flags = "--blocks 8 --metric throughput --duration 50ms --warm-up 0s --key-count 4 --allow-debug"
            let result = try await Command.run(
                ["compare", "\(path)[side=a]", "\(path)[side=b]", "-o", "\(folder.path)/out"]
                    + flags.split(separator: " ").map(String.init))
            let starts = try? Data(contentsOf: folder.appendingPathComponent("starts")).count
            #expect(starts == 3 * 9, "\(result.testDescription)")
        }
    }
}
