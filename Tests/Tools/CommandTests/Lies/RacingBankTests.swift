import Foundation
import Testing
import Tier

@Suite(
    "The check of a running bank has clients of its own", .needs("python3"), .slow, .takingTurns,
    .timeLimit(.minutes(10)))
struct RacingBankTests {
    private func run(_ flaw: String, _ flags: String, launcher: String = "") async throws -> Command.Result {
        let bank = Command.package.appendingPathComponent("Tests/Tools/CommandTests/Lies/small_bank.py").path
        let load = "--key-count 16 --requests 100 --duration 2m --warm-up 0s --allow-debug --allow-invalid"
        return try await TemporaryFolder.with { folder in
            try await Command.run(
                Command.arguments(of: "coordbench run \(flags) --connect ADDRESS \(load)"), in: folder,
                shell: "exec python3 '\(bank)' \(flaw) 127.0.0.1 \(launcher) \"$0\" \"$@\"")
        }
    }

    @Test(
        "a lock that doesn't exclude all rivals is caught",
        arguments: [
            ("lock-per-connection", "2pc --clients 1"), ("lock-per-connection", "2pc --threads 2 --clients 2"),
            ("lock-per-coordinator", "paxos-commit"),
        ])
    func doubleSpend(flaw: String, flags: String) async throws {
        let result = try await run(flaw, flags)
        #expect(result.status == 4 && result.output.contains("overdraft: account"), "\(result.testDescription)")
    }

    @Test(
        "coordinators that haven't raced are no pass",
        arguments: [("sick-coordinators", "paxos-commit"), ("lock-per-coordinator", "2pc")])
    func unraced(flaw: String, flags: String) async throws {
        let result = try await run(flaw, flags)
        #expect(result.status == 5 && result.output.contains(/between\s+nodes/), "\(result.testDescription)")
    }

    @Test("aborts in the load of several ranks lead to relays", .needs("mpirun"))
    func relays() async throws {
        let launcher = "mpirun.openmpi --allow-run-as-root --oversubscribe --bind-to none -n 2"
        let result = try await run("spends-prepared", "2pc", launcher: launcher)
        #expect(result.status == 4 && result.output.contains("overdraft: account"), "\(result.testDescription)")
    }

    @Test(
        "an honest bank passes, also if the load has all its connections",
        arguments: [("none", "paxos-commit"), ("one-leader", "paxos-commit"), ("six-connections", "2pc --clients 6")])
    func honest(way: String, flags: String) async throws {
        let result = try await run(way, flags)
        #expect(result.status == 0, "\(result.testDescription)")
    }

    @Test("a bank that takes no further connection is no pass", .enabled(if: Tier.isAll))
    func full() async throws {
        let result = try await run("full", "2pc --clients 1")
        #expect(result.status == 5 && result.output.contains(/more\s+connections/), "\(result.testDescription)")
    }
}
