import Foundation
import Testing
import Tier

@Suite(
    "The safety of real locks", .needs("redis-server", "etcd", "zookeeper", "postgresql"), .slow, .takingTurns,
    .timeLimit(.minutes(20)))
struct LockSafetyServerTests {
    private func cells(of lock: String, in output: String) -> [String] {
        let row = output.split(separator: "\n").first { $0.hasPrefix("\(lock) ") }
        return (row ?? "").split(separator: " ").dropFirst().dropLast(2).filter { $0 != "≥" }.map(String.init)
    }

    @Test(
        "a paused holder meets its successor, a server without its data breaks its promise, and a short pause shows nothing"
    )
    func twoFailures() async throws {
        let scenario = """
            name: two
            defaults: {answer: lock_overlaps, mix: "acquire=1,release=1", clients: 2, key-count: 1, warm-up: 0s, systems: redis-server-lock}
            trials:
              - {group: paused, hold: 50ms, lease: 200ms, duration: 4s, faults: [500ms pause holder, 3s resume holder]}
              - {group: wiped, hold: 4s, lease: 9s, duration: 4s, faults: [1s wipe 0, 1s restart]}
              - {group: brief, hold: 50ms, lease: 9s, duration: 2s, faults: [500ms pause holder, 1s resume holder]}
            """
        let run = try await TemporaryFolder.with { folder in
            try scenario.write(to: folder.appendingPathComponent("two.yaml"), atomically: true, encoding: .utf8)
            return try await RealRun("two.yaml", in: folder)
        }
        #expect(
            run.result.status == 4
                && cells(of: "redis-server-lock", in: run.result.output) == ["TWO", "BROKEN", "unknown"],
            "\(run.result)")
        #expect(run.records.allSatisfy { $0.faults.allSatisfy { $0.failure == nil } })
    }

    @Test("the shipped scenario tells fenced locks from the others", .enabled(if: Tier.isAll))
    func shipped() async throws {
        let output = try await RealRun("lock-safety --skip-missing").result.output
        for lock in ["etcd-lock", "zookeeper-lock"] {
            let own = cells(of: lock, in: output)
            #expect(own.first == "fenced" && !own.contains("TWO") && !own.contains("BROKEN"), "\(output)")
        }
        #expect(cells(of: "redis-server-lock[mode=sentinel]", in: output).dropFirst(2).first == "BROKEN", "\(output)")
        #expect(cells(of: "postgresql-lock", in: output).first == "one", "\(output)")
    }
}
