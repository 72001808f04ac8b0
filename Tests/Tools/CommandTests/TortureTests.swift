import Foundation
import Testing
import Tier

@Suite("coordbench torture", .slow, .takingTurns, .serialized)
struct TortureTests {
    @Test("torture finds nothing in a short round of every system", .enabled(if: Tier.isAll))
    func findsNothing() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["torture", "--time", "40s", "--round", "2s", "--output", folder.path + "/torture"])
            #expect(result.status == 0, "\(result)")
            #expect(result.output.contains("Nothing was lost"))
            // Check the counts, because a run that did nothing proves nothing.
            for deed in ["commands answered", "checked after faults", "nodes killed", "nodes restarted"] {
                #expect(result.output.contains(deed), "\(result.output)")
            }
        }
    }

    @Test(
        "torture commits and audits transactions in each way in which a store commits",
        arguments: Tier.sample(1, of: ["mvcc", "percolator", "sharded-db-txn"]))
    func transactions(system: String) async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                ["torture", system, "--time", "1ms", "--round", "500ms", "--torments", "kill", "--output", folder.path])
            #expect(result.status == 0 && result.output.contains("checked after faults"), "\(result)")
        }
    }

    @Test(
        "torture finds the writes that a log loses by skipping syncs, and keeps the evidence")
    func catchesSkippedSync() async throws {
        try await TemporaryFolder.with { folder in
            let output = folder.path + "/torture"
            let result = try await Command.run(
                ["torture", "unreplicated", "--time", "30s", "--round", "4s", "--torments", "kill", "--skip-sync"]
                    + ["--output", output])
            #expect(result.status == 4, "\(result)")
            let rounds = try FileManager.default.contentsOfDirectory(atPath: output)
            let kept = try #require(rounds.first)
            #expect(FileManager.default.fileExists(atPath: "\(output)/\(kept)/events.txt"))
        }
    }
}
