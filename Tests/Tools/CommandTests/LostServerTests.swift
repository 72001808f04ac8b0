import Foundation
import Glibc
import Harness
import Measurement
import Records
import Testing
import Tier

@Suite("A run whose servers are lost", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct LostServerTests {
    private static func record(in folder: URL) throws -> TrialRecord {
        let results = try ResultsFolder.load(from: folder.appendingPathComponent("results/latest").path)
        return try #require(results.records.first)
    }

    @Test(
        "a run that loses servers ends in time after a planned fault, and shows the share of served operations",
        arguments: Tier.sample(1, of: [true, false]))
    func fatalFault(isOpen: Bool) async throws {
        try await TemporaryFolder.with { folder in
            let start = MonotonicClock.now()
            let load = isOpen ? ["--rate", "500"] : ["--think", "5ms"]
            let result = try await Command.run(
                [
                    "run", "unreplicated", "--clients", "8", "--duration", "2s", "--warm-up", "200ms", "--timeout",
                    "5s",
                    "--fault", "800ms kill 0", "--fail-if", "p99 > 300ms", "--allow-debug",
                ] + load, in: folder)
            // This takes about 10 s on a quiet machine. It once took at least 160 s, because the final reads of 1,000
            // keys timed out in batches of 32.
            #expect(MonotonicClock.now() - start < 120_000_000_000)
            #expect(result.status == 3, "\(result.testDescription)")
            #expect(
                result.output.contains("≥") && result.output.contains("% served in time)"), "\(result.testDescription)")
            let record = try Self.record(in: folder)
            let whole = record.allOperations
            #expect(record.arrivals.isBalanced, "\(record.arrivals.sentence)")
            #expect(whole.completed + whole.errorCount == record.arrivals.offered)
            #expect(whole.servedShare < 0.7, "\(whole.servedShare)")
            let p99 = try #require(whole.latency(atQuantile: 0.99))
            #expect(p99.isLowerBound && p99.nanoseconds > 800_000_000)
            #expect(record.validity.notes.contains { $0.hasPrefix("errors: ") }, "\(record.validity.notes)")
            #expect(record.incidents == nil, "the fault was planned")
        }
    }

    @Test("a run that loses servers ends soon after Ctrl-C, and saves what was measured")
    func interrupted() async throws {
        try await TemporaryFolder.with { folder in
            let ended = Moment()
            let result = try await Command.run(
                [
                    "run", "unreplicated", "--clients", "8", "--rate", "500", "--duration", "1s", "--warm-up", "0",
                    "--timeout", "100s", "--fault", "500ms kill 0", "--allow-debug",
                ], in: folder,
                whileRunning: { process in
                    let parent = process.processIdentifier
                    ChildProcesses.whenLoaded(parent, nodes: 1, clients: 8) { _ in
                        while !ChildProcesses.of(parent).isEmpty { usleep(20_000) }
                        // Past the window, so that the operations under way are waited for.
                        usleep(1_000_000)
                        ended.set()
                        kill(parent, SIGINT)
                    }
                })
            #expect(result.status == 130, "\(result.testDescription)")
            // Two seconds on a quiet machine; the time-out is 100 s.
            #expect(MonotonicClock.now() - ended.time < 80_000_000_000)
            let record = try Self.record(in: folder)
            #expect(record.allOperations.completed > 0 && record.isInterrupted)
        }
    }

    @Test("a run isn't valid if no fault was planned, and names the lost server")
    func accident() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                [
                    "run", "raft", "--durability", "memory", "--clients", "40", "--duration", "2s", "--timeout", "2s",
                    "--allow-debug",
                ], in: folder,
                whileRunning: { process in
                    ChildProcesses.whenLoaded(process.processIdentifier, nodes: 3, clients: 40) { nodes in
                        kill(nodes[2], SIGKILL)
                    }
                })
            result.expect(status: 5, error: "is not valid: server lost: server ")
            #expect(result.errors.contains("it was killed by signal 9"))
        }
    }

    @Test(
        "a run isn't valid if a server or the generator was stopped, and says for how long",
        arguments: Tier.sample(1, of: [true, false]))
    func standstill(isServer: Bool) async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                [
                    // With a long window and several stops, one falls inside it even if the prologue is slow.
                    "run", "unreplicated", "--clients", "40", "--think", "20ms", "--duration", "10s", "--warm-up", "0",
                    "--key-count", "10", "--allow-debug",
                ], in: folder,
                whileRunning: { process in
                    let parent = process.processIdentifier
                    ChildProcesses.whenLoaded(parent, nodes: 1, clients: 40) { nodes in
                        let stopped = isServer ? nodes[0] : parent
                        for _ in 0..<3 {
                            usleep(1_000_000)
                            kill(stopped, SIGSTOP)
                            usleep(1_000_000)
                            kill(stopped, SIGCONT)
                        }
                    }
                })
            #expect(result.status == 5, "\(result.testDescription)")
            let subject = isServer ? "server 0" : "the load generator"
            #expect(
                result.errors.contains("is not valid: stood still: \(subject) was stopped for"),
                "\(result.testDescription)")
        }
    }
}

@Suite("A served cluster", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct LostClusterTests {
    /// Serves a three-node cluster, and calls `body` on a new thread once the addresses are printed.
    private static func serve(_ body: @escaping @Sendable (_ parent: pid_t, _ nodes: [pid_t]) -> Void) async throws
        -> Command.Result
    {
        try await TemporaryFolder.with { folder in
            let output = folder.appendingPathComponent("nodes").path
            return try await Command.run(
                ["serve", "raft", "--durability", "memory"], in: folder, shell: #"exec "$0" "$@" > nodes"#,
                whileRunning: { process in
                    let parent = process.processIdentifier
                    Thread.detachNewThread {
                        while kill(parent, 0) == 0 {
                            if let text = try? String(contentsOfFile: output, encoding: .utf8), text.hasSuffix("\n") {
                                return body(parent, ChildProcesses.of(parent))
                            }
                            usleep(20_000)
                        }
                    }
                })
        }
    }

    @Test("a served cluster ends with 69 when all nodes have died, and says why each one did")
    func allDied() async throws {
        let result = try await Self.serve { _, nodes in
            for node in nodes { kill(node, SIGKILL) }
        }
        #expect(result.status == 69, "\(result.testDescription)")
        for node in 0..<3 { #expect(result.errors.contains("node \(node): it was killed by signal 9")) }
    }

    @Test("a served cluster ends soon after Ctrl-C though its nodes are stopped")
    func stopped() async throws {
        let asked = Moment()
        let result = try await Self.serve { parent, nodes in
            for node in nodes { kill(node, SIGSTOP) }
            asked.set()
            kill(parent, SIGINT)
        }
        #expect(result.status == 0, "\(result.testDescription)")
        #expect(MonotonicClock.now() - asked.time < 20_000_000_000)
    }
}

/// A time that another thread notes.
private final class Moment: @unchecked Sendable {  // set before the process ends, read afterwards
    private(set) var time: UInt64 = 0
    func set() { time = MonotonicClock.now() }
}
