import Testing
import Tier

@Suite("A clock jump on real servers", .slow, .takingTurns, .timeLimit(.minutes(20)), .serialized)
struct ClockJumpTests {
    @Test(
        "ends leases early only where they follow the wall clock",
        arguments: Tier.sample(
            1,
            of: [
                ("redis-lock", "processes", true), ("redis-lock", "shared", true), ("lock-server", "shared", false),
            ]))
    func leases(system: String, isolation: String, isBroken: Bool) async throws {
        // Several jumps, so that one falls early in a hold even on a busy machine.
        let jumps = (1...9).flatMap { ["--fault", "\($0 * 400)ms clock jump 0 60s"] }
        let result = try await TemporaryFolder.with { folder in
            try await Command.run(
                [
                    "run", system, "--isolation", isolation, "--clients", "3", "--key-count", "1", "--hold", "700ms",
                    "--lease", "8s", "--duration", "4s", "--warm-up", "0", "--allow-debug", "--allow-invalid",
                ] + jumps, in: folder)
        }
        #expect(result.status == (isBroken ? 4 : 0), "\(result.testDescription)")
        #expect(result.errors.contains("assumes that clocks are steady"), "\(result.testDescription)")
    }
}
