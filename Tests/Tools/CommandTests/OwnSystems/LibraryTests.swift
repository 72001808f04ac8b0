import Foundation
import Records
import Testing
import Tier

@Suite(
    "Banks, rings and lock libraries behind an adapter", .needs("python3", "redis-server"), .slow, .takingTurns,
    .timeLimit(.minutes(20)))
struct LibraryTests {
    private func file(_ service: String, _ promise: String, way: String, nodes: Int = 1) -> String {
        "service: \(service)\npromise: \(promise)\noptions: {way: \(way)}\nclient:\n  adapter: \(OwnSystem.python("libraries.py"))\n"
            + (service == "ring" ? "" : "nodes: \(nodes)\nstart: redis-server --bind $HOST --port $PORT --save ''\n")
    }

    @Test(
        "a bank is held to its promise, also if its adapter wants a socket",
        arguments: [
            ("isolated", "socket", Int32(0)), ("isolated", "dirty", 4), ("compensated", "half-done", 4),
            ("atomic", "overdraft", 4), ("compensated", "stingy", 4), ("compensated", "rolls-back", 4),
        ])
    func bank(promise: String, way: String, status: Int32) async throws {
        let run = try await OwnSystem.run(
            file("bank", promise, way: way), "--requests 2000 --duration 120s --warm-up 0s")
        #expect(run.result.status == status, "\(run.result.testDescription)")
    }

    @Test("a bank that refuses one payer after it has paid its opening balance is caught after the load")
    func lateRefusals() async throws {
        let run = try await OwnSystem.run(
            file("bank", "atomic", way: "grudge"), "--key-count 4 --requests 2000 --duration 120s --warm-up 0s")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
        #expect(run.result.output.contains("false refusal: account 0"))
    }

    @Test(
        "conflicts pass, but an account or money that stays locked doesn't",
        arguments: [("conflicts", Int32(0)), ("stuck", 5), ("reserved", 5)])
    func aborts(way: String, status: Int32) async throws {
        let run = try await OwnSystem.run(
            file("bank", "atomic", way: way), "--key-count 16 --requests 1000 --duration 120s --warm-up 0s")
        #expect(run.result.status == status, "\(run.result.testDescription)")
        #expect(run.result.output.contains(/from\s+account\s+0\s/) == (status == 5))
    }

    @Test("a running bank is checked after the load too", arguments: [("none", Int32(0)), ("reserved", 5)])
    func runningBank(way: String, status: Int32) async throws {
        try await OwnServers.with { servers in
            let port = try servers.port()
            try await servers.start(
                "exec redis-server --bind 127.0.0.1 --port \(port) --save ''", until: "redis-cli -p \(port) ping")
            let run = try await OwnSystem.run(
                file("bank", "atomic", way: way),
                "--connect 127.0.0.1:\(port) --allow-harm --key-count 16 --requests 500 --duration 120s --warm-up 0s")
            #expect(run.result.status == status, "\(run.result.testDescription)")
            #expect(run.result.output.contains(/from\s+account\s+0\s/) == (status == 5))
        }
    }

    @Test("a running bank gets no more accounts beside another system, and its refusal names them")
    func accountsOfRunningBank() async throws {
        try await OwnServers.with { servers in
            let port = try servers.port()
            try await servers.start(
                "exec redis-server --bind 127.0.0.1 --port \(port) --save ''", until: "redis-cli -p \(port) ping")
            let bank = file("bank", "atomic", way: "none")
            let refused = try await OwnSystem.run(bank, "--connect 127.0.0.1:\(port)")
            refused.result.expect(status: 69, error: "accounts 0 to 63")
            let plan = try await OwnSystem.run(bank, "2pc --connect 127.0.0.1:\(port) --dry-run --format json")
            #expect(plan.result.output.contains(/(?i)key_?count"\s*:\s*64/), "\(plan.result.testDescription)")
        }
    }

    @Test("a ring has its balance beside ours, and no time")
    func ring() async throws {
        let run = try await OwnSystem.run(
            file("ring", "consistent", way: "none"), "jump --key-count 2000 --duration 100ms")
        let own = try #require(run.records.first { $0.plan.variant == "mine" }, "\(run.result.testDescription)")
        #expect(own.verdict.isCorrect && own.extra("balance_max_over_mean") != nil && own.extra("lookup_ns") == nil)
    }

    @Test("a cut between clients and servers shows a library that counts only those in reach", .turn(1, of: 4))
    func partition() async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: "reachable", nodes: 3),
            "--clients 3 --think 50ms --duration 3s --warm-up 0s --timeout 5s --fault '200ms partition 0,c0|rest'"
        )
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "a client that is cut off from its only server takes its library along", .turn(2, of: 4),
        arguments: [("fails-open", Int32(4))] + (Tier.isAll ? [("none", 0)] : []), Tier.sample(1, of: ["c0", "0,c0"]))
    func stranded(library: (way: String, status: Int32), side: String) async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: library.way),
            "--clients 2 --hold 10ms --key-count 1 --lease 1s --duration 3s --warm-up 0s --timeout 5s "
                + "--fault '200ms partition \(side)|rest for 1s'")
        #expect(run.result.status == library.status, "\(run.result.testDescription)")
    }

    @Test(
        "a cut that the library dials past is missed",
        arguments: Tier.sample(1, of: ["spare-route", "spare-socket", "direct"]))
    func bypass(way: String) async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: way).replacing("--save", with: "--unixsocket socket --save")
                + "leases: false\n",
            "--clients 2 --think 20ms --lease 500ms --duration 1s --warm-up 0s --timeout 5s --fault '100ms partition c0|rest'"
        )
        let failure = run.records.first?.faults.first?.failure
        #expect(failure?.contains("$ADDRESSES") == true, "\(run.result.testDescription)")
    }

    @Test("a release goes to the adapter that took the lock, although its client has moved on")
    func sameAdapter() async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: "remembers", nodes: 2),
            "--clients 1 --in-flight 3 --hold 20ms --requests 30 --duration 120s --warm-up 0s --timeout 60s")
        let releases = try #require(run.records.first?.operations.first { $0.kind == "release" })
        #expect(releases.completed > 0 && releases.errorCount == 0, "\(run.result.testDescription)")
    }

    @Test("a cut of the only node from no one is missed")
    func emptyCut() async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: "none"),
            "--clients 2 --think 20ms --duration 1s --warm-up 0s --timeout 5s --fault '100ms partition 0|rest'")
        let failure = run.records.first?.faults.first?.failure
        #expect(failure?.contains("'partition c0|rest'") == true, "\(run.result.testDescription)")
    }

    @Test(
        "a sound library survives a fault of its holder", .turn(3, of: 3),
        arguments: Tier.sample(1, of: ["pause", "kill"]))
    func holder(verb: String) async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: "none"),
            "--clients 2 --lease 1s --duration 3s --warm-up 0s --timeout 5s --fault '200ms \(verb) holder for 1500ms'")
        #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
        #expect(verb == "pause" || !run.result.output.contains("two holders"))
    }

    @Test("a killed client that stays dead waits for nothing", .turn(3, of: 4))
    func deadClient() async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: "none"),
            "--clients 3 --key-count 1 --hold 20ms --lease 200ms --duration 2s --warm-up 0s --timeout 20s "
                + "--fault '200ms kill holder'"
        )
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.arrivals.inFlightAtEnd == 0 && record.verdict.isCorrect, "\(run.result.testDescription)")
    }

    @Test("a release that ignores the owner shows under a light load too", .turn(4, of: 4))
    func blindRelease() async throws {
        let run = try await OwnSystem.run(
            file("lock", "exclusive", way: "blind"),
            "--clients 2 --rate 20 --lease 1s --duration 3s --warm-up 0s --fault '100ms pause holder'")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "dirty reads keep only the weakest promise, which dirty writes and invented elements break",
        arguments: [("read-uncommitted", "none", Int32(0))]
            + Tier.sample(
                2,
                of: [
                    ("read-uncommitted", "no-locks", 4), ("read-uncommitted", "invents", 4),
                    ("repeatable-read", "none", 4),
                    ("read-uncommitted", "skips", 5), ("read-uncommitted", "never-undoes", 5),
                    ("read-uncommitted", "rewrites", 5),
                ]))
    func dirtyReads(promise: String, way: String, status: Int32) async throws {
        let run = try await OwnSystem.run(
            file("transactions", promise, way: way).replacing("libraries.py", with: "dirty.py"),
            "--key-count 8 --requests 400 --duration 120s --warm-up 0s")
        #expect(run.result.status == status, "\(run.result.testDescription)")
    }
}
