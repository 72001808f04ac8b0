import Records
import Testing
import Tier

@Suite("Answers that come after the usual timeout", .needs("python3"), .slow, .takingTurns, .timeLimit(.minutes(10)))
struct LateAnswerTests {
    @Test("a node must not go on alone in a long cut", .enabled(if: Tier.isAll), arguments: ["lonely", "sound"])
    func fallback(way: String) async throws {
        let run = try await OwnSystem.run(
            OwnSystem.smallStore("fallback.py", way: way, nodes: 3),
            "--think 20ms --warm-up 0s --duration 9s --fault '1s partition 2|rest for 5s'")
        let text = run.result.testDescription
        let isCaught = run.result.status == 4 && text.contains("--timeout 6s")
        #expect(way == "lonely" ? isCaught : run.records.first?.verdict.isCorrect == true, "\(text)")
    }
}
