import Foundation
import Testing
import Tier

@Suite("A gate in a user's repository", .needs("python3", "git"), .slow, .takingTurns, .timeLimit(.minutes(20)))
struct RepositoryGateTests {
    @Test("a gate takes the system file beside it, not that of the current folder")
    func beside() async throws {
        let result = try await Command.script(
            """
            coordbench init http
            coordbench init http change
            echo 'wrong-key: 1' >>change/mine.yaml
            coordbench gate change/gate.yaml
            """)
        result.expect(status: 64, error: "change/mine.yaml")
    }
}
