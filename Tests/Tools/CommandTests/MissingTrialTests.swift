import Foundation
import Records
import Testing
import Tier

@Suite("A system that fails costs one row", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct MissingTrialTests {
    @Test(
        "the others are measured, the report names it, and a resumed run adds it",
        arguments: Tier.sample(1, of: ["--repetitions 1", "--no-turns"]))
    func oneRow(_ flags: String) async throws {
        try await TemporaryFolder.with { folder in
            let text = OwnSystem(client: .maelstrom).text.replacing("start: ", with: "start: test -e mended && ")
            try text.write(to: folder.appendingPathComponent("mine.yaml"), atomically: true, encoding: .utf8)
            let line =
                "coordbench run mine.yaml unreplicated \(flags) --duration 1s --warm-up 0s --allow-debug --allow-invalid -o out"
            let first = try await Command.run(Command.arguments(of: line), in: folder)
            first.expect(status: 69, error: "to resume: coordbench run --resume out mine.yaml")
            #expect(first.output.contains("Missing: Trial 1 of mine could not be run"), "\(first.testDescription)")
            let load = { try ResultsFolder.load(from: folder.path + "/out") }
            #expect(try load().records.map(\.plan.number) == [2])
            #expect(try load().records.allSatisfy { !$0.isInterrupted })
            #expect(try load().run.missingTrials?.map(\.variant) == ["mine"])

            try Data().write(to: folder.appendingPathComponent("mended"))
            let second = try await Command.run(["run", "--resume", "out", "mine.yaml"], in: folder)
            #expect(try load().records.map(\.plan.number) == [1, 2], "\(second.testDescription)")
            #expect(try load().run.isComplete && load().run.missingTrials == nil)
        }
    }
}
