import Foundation
import Records
import Testing
import Tier

@Suite("Working with a system file", .needs("python3"), .slow, .takingTurns, .timeLimit(.minutes(20)))
struct OwnSystemWorkflowTests {
    private static let load = "--duration 120s --warm-up 0s --requests 300 --key-count 20"

    private func withStarter(_ kind: String, _ body: (URL) async throws -> Void) async throws {
        try await TemporaryFolder.with { parent in
            try #require(try await Command.run(["init", kind, "my system"], in: parent).status == 0)
            try await body(parent.appendingPathComponent("my system"))
        }
    }

    @Test("the files of init work as they are, and aren't replaced", arguments: ["http", "adapter", "maelstrom"])
    func starter(_ kind: String) async throws {
        try await withStarter(kind) { folder in
            let run = try await RealRun("mine.yaml \(Self.load)", in: folder)
            #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
            try await Command.run(["init", kind], in: folder).expect(status: 64, error: "exists; name a new folder")
            guard Tier.isAll else { return }
            let gate = try await Command.run(["gate", "gate.yaml", "--allow-debug"], in: folder)
            #expect(gate.status == 0, "\(gate.testDescription)")
        }
    }

    @Test("a partition cuts the nodes of a file, so that a backup's reads go stale")
    func partition() async throws {
        try await withStarter("http") { folder in
            let run = try await RealRun(
                "'mine.yaml[reads=local]' --clients 3 --key-count 5 --warm-up 0s --duration 2s --fault '0s partition 2|rest'",
                in: folder)
            let record = try #require(run.records.first, "\(run.result.testDescription)")
            #expect(record.verdict.isViolated && record.faults.map(\.failure) == [nil], "\(run.result.testDescription)")
            #expect(record.plan.variant == "mine[reads=local]")
        }
    }

    @Test("clients still reach a node that is cut off, unless the partition names some")
    func clientsOfCutNode() async throws {
        try await withStarter("http") { folder in
            // Only the primary serves, and it needs no other node.
            let flags = "mine.yaml --warm-up 0s --duration 120s --requests 200 --fault '0s partition 0|rest'"
            let run = try await RealRun(flags, in: folder)
            #expect(run.records.map(\.allOperations.errorCount) == [0], "\(run.result.testDescription)")
            #expect(run.records.map(\.plan.workload.keyCount) == [16])
        }
    }

    @Test("a Maelstrom node needs no file, and its messages are counted")
    func node() async throws {
        try await withStarter("maelstrom") { folder in
            let run = try await RealRun("--node ./node.py \(Self.load)", in: folder)
            let record = try #require(run.records.first, "\(run.result.testDescription)")
            // Each operation is a request to a service, and its answer.
            #expect(
                record.verdict.isCorrect && (2...600).contains(record.counters.messages ?? 0),
                "\(run.result.testDescription)")
        }
    }

    @Test("a built-in driver serves the nodes that a file starts", .needs("redis-server"))
    func driver() async throws {
        let text = "service: key-value\nstart: redis-server --bind $HOST --port $PORT --dir $DATA\nclient: redis\n"
        let run = try await OwnSystem.run(text, Self.load)
        #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
        #expect(run.records.first?.subjectVersion?.hasPrefix("redis") == true)
    }

    @Test("a body may end with its connection, as in HTTP/1.0")
    func oldHTTP() async throws {
        let run = try await OwnSystem.run(OwnSystem().text, Self.load, environment: ["VERSION": "HTTP/1.0"])
        #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
    }

    @Test("half of a value in such a body is no lost answer unless a fault explains it")
    func tornRead() async throws {
        let text = OwnSystem(lie: "torn-read", every: 5).text
        let run = try await OwnSystem.run(text, Self.load, environment: ["VERSION": "HTTP/1.0"])
        #expect(run.records.first?.verdict.reason?.contains("didn't fit") == true, "\(run.result.testDescription)")
    }

    @Test("a running server is reached over TLS with a secret header, and gets no keys that can't be removed")
    func running() async throws {
        try await OwnServers.with { servers in
            let port = try servers.port()
            try await servers.makeCertificate("own")
            let (url, authority) = ("https://127.0.0.1:\(port)", servers.folder.path + "/own.pem")
            try await servers.start(
                "CERTIFICATE=own SERVER_TOKEN=sesame HOST=127.0.0.1 PORT=\(port) exec python3 '\(OwnSystem.script)' http",
                until: "curl -s --cacert own.pem \(url)")
            let text = OwnSystem().text.replacing(/start: .*/, with: "").replacing(
                "not-done: 429", with: "headers: {X-Token: $MY_TOKEN}")
            let (flags, secret) = ("--connect \(url)?cacert=\(authority) \(Self.load)", ["MY_TOKEN": "sesame"])
            let run = try await OwnSystem.run(text, flags, environment: secret)
            #expect(
                run.records.map(\.verdict) == [.correct] && run.records[0].warnings == [],
                "\(run.result.testDescription)")
            let refused = try await OwnSystem.run(
                text.replacing(/delete: \{.*?\},/, with: ""), flags, environment: secret)
            refused.result.expect(status: 69, error: "has no delete, so the load's keys would stay")
            let idle = try await OwnSystem.run(text.replacing("/delete/", with: "/read/"), flags, environment: secret)
            idle.result.expect(status: 69, error: "the load's keys would stay likewise")
        }
    }

    @Test("each example is a valid system file")
    func examples() async throws {
        let folder = Command.package.appendingPathComponent("Documentation/examples/systems")
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { $0.hasSuffix(".yaml") }
        #expect(names.count >= 5)
        for name in names {
            let result = try await Command.run(["run", name, "--dry-run"], in: folder)
            #expect(result.status == 0, "\(result.testDescription)")
        }
    }
}
