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

    @Test("a build that fails is named with the end of its output")
    func failedBuild() async throws {
        let result = try await Command.script(
            """
            coordbench init http
            echo 'build: echo no such header; false; true' >>mine.yaml
            coordbench run mine.yaml
            """)
        result.expect(status: 69, error: "the build of mine.yaml ended with exit code 1")
        #expect(result.errors.contains("no such header"))
    }
}
