import Foundation
import Records
import Testing
import Tier

@Suite("Verdicts on systems that files describe", .needs("python3"), .slow, .takingTurns, .timeLimit(.minutes(20)))
struct OwnSystemVerdictTests {
    private static let load = "--duration 120s --warm-up 0s --requests"

    private static func systems(_ cases: [(service: String, lie: String, every: Int)]) -> [OwnSystem] {
        cases.flatMap { one in
            OwnSystem.Client.allCases.map {
                OwnSystem(client: $0, service: one.service, lie: one.lie, every: one.every)
            }
        }
    }

    @Test(
        "each kind of client catches a stale read among a thousand",
        arguments: systems([("key-value", "stale-read", 1_000)]))
    func rareLie(_ system: OwnSystem) async throws {
        let run = try await system.run("\(Self.load) 6000")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
        let events = try #require(run.records.first?.verdict.counterexample?.events)
        #expect(events.allSatisfy { $0.actor.wholeMatch(of: /c[\d.]+/) != nil && $0.node != nil }, "\(events)")
        guard system.client == .maelstrom else { return }
        let messages = try #require(run.records.first?.messages)
        #expect(messages.contains { $0.kind == .request && $0.text.hasPrefix("read key ") })
        #expect(messages.contains { $0.kind == .answer && $0.text.hasPrefix("read_ok value ") })
    }

    @Test(
        "the lies of each service are caught",
        arguments: Tier.sample(
            5,
            of: systems([
                ("key-value", "blind-cas", 20), ("lock", "double-grant", 20), ("lock", "old-token", 20),
                ("transactions", "lost-commit", 20), ("transactions", "changed-head", 20),
                ("txn-rw-register", "lost-commit", 20),
                ("key-value", "lost-write", 20), ("key-value", "denied-write", 20),
            ])))
    func lie(_ system: OwnSystem) async throws {
        // A denied put is sent again, so only a compare-and-set that succeeds shows that lie. It needs few keys.
        let run = try await system.run("\(Self.load) 2500" + (system.lie == "denied-write" ? " --key-count 16" : ""))
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test(
        "an honest server is correct",
        arguments: Tier.sample(
            4,
            of: systems(["key-value", "lock", "transactions", "txn-rw-register"].map { ($0, "none", 1) })
                .shuffledClients))
    func honest(_ system: OwnSystem) async throws {
        let run = try await system.run("\(Self.load) 600")
        #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
    }

    @Test(
        "timeouts, resets and errors after a write are no violation",
        arguments: Tier.sample(2, of: systems(["key-value", "lock", "transactions"].map { ($0, "flaky", 50) })))
    func flaky(_ system: OwnSystem) async throws {
        let run = try await system.run(
            "\(Self.load) 900 --timeout 500ms" + (system.service == "lock" ? " --lease 500ms" : ""))
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(!record.verdict.isViolated && record.serverErrors != nil, "\(run.result.testDescription)")
    }

    @Test("a compare-and-set that misses an existing key is a violation")
    func absentKey() async throws {
        let run = try await OwnSystem(client: .maelstrom, lie: "absent-cas", every: 10).run("\(Self.load) 600")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a store that aborts every write proves nothing")
    func noCommit() async throws {
        let run = try await OwnSystem(client: .maelstrom, service: "transactions", lie: "no-commit").run(
            "\(Self.load) 40 --timeout 500ms")
        #expect(run.records.map(\.verdict.isUnknown) == [true], "\(run.result.testDescription)")
    }

    @Test(
        "a server that loses its data in a crash, and then serves no read, proves nothing", .turn(2, of: 2),
        arguments: [OwnSystem(lie: "blind"), OwnSystem(client: .maelstrom, service: "transactions", lie: "blind")])
    func blindAfterRestart(_ system: OwnSystem) async throws {
        let run = try await system.run(
            "--duration 3s --warm-up 0s --timeout 1s --fault '1s kill 0' --fault '1.1s restart 0'")
        #expect(run.records.map(\.verdict.isUnknown) == [true], "\(run.result.testDescription)")
        #expect(run.result.status == 5)
    }

    @Test("a store that takes writes, and can't read some keys afterwards, proves nothing")
    func unreadableKeys() async throws {
        let run = try await OwnSystem(lie: "rot").run("\(Self.load) 300 --mix put --key-count 10")
        #expect(
            run.records.first?.verdict.reason?.contains("stayed unanswered") == true, "\(run.result.testDescription)")
    }

    @Test("final reads that outlast the timeout still reach the last key")
    func slowReads() async throws {
        let run = try await OwnSystem(lie: "slow-loss").run(
            "\(Self.load) 1500 --mix put --key-count 100 --clients 32 --timeout 3s")
        #expect(run.result.status == 4, "\(run.result.testDescription)")
    }

    @Test("a lock server that doesn't come back from a late restart doesn't pass", .turn(1, of: 2))
    func lateRestart() async throws {
        let run = try await OwnSystem(service: "lock", lie: "no-return").run(
            "--duration 8s --warm-up 0s --timeout 200ms --fault '7.3s kill 0' --fault '7.4s restart 0'")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.verdict.isUnknown || record.validity.has(.errors), "\(run.result.testDescription)")
    }

    @Test("a write that is done and then redirected isn't sent again")
    func redirectAfterWrite() async throws {
        let run = try await OwnSystem(lie: "see-other", every: 20).run("\(Self.load) 900 --key-count 4")
        #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
        #expect(run.records.first?.serverErrors?.first?.text.contains("HTTP 302") == true)
    }

    @Test(
        "check gives an exported history the trial's verdict",
        arguments: Tier.sample(
            2,
            of: [
                ("key-value", "lost-write"), ("lock", "double-grant"), ("transactions", "lost-commit"),
                ("txn-rw-register", "lost-commit"),
            ]
            .flatMap {
                [
                    OwnSystem(client: .maelstrom, service: $0, lie: $1, every: 20),
                    OwnSystem(client: .maelstrom, service: $0),
                ]
            }))
    func exportedHistory(_ system: OwnSystem) async throws {
        try await TemporaryFolder.with { folder in
            let run = try await system.run("\(Self.load) 1000 --histories \(folder.path)")
            let line = try #require(
                run.result.errors.firstMatch(of: /history: (coordbench check .*)/)?.1, "\(run.result.testDescription)")
            let check = try await Command.run(Command.arguments(of: String(line)))
            #expect(
                [run.result.status, check.status] == (system.lie == "none" ? [0, 0] : [4, 4]),
                "\(check.testDescription)")
        }
    }
}

extension [OwnSystem] {
    /// Turns the clients of each service by one, so that an even sample has them all.
    fileprivate var shuffledClients: [OwnSystem] { indices.map { self[$0 / 3 * 3 + ($0 + $0 / 3) % 3] } }
}
