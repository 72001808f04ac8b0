import Foundation
import Harness
import Testing

@testable import Analysis
@testable import Gates

@Suite("The page on gates")
struct GatePageTests {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent()

    private func blocks() throws -> [String] {
        let page = try String(
            contentsOf: Self.root.appendingPathComponent("Documentation/reference/gate-file.md"), encoding: .utf8)
        return page.components(separatedBy: "```yaml\n").dropFirst().compactMap {
            $0.components(separatedBy: "\n```").first.map { $0 + "\n" }
        }
    }

    @Test("the gating page shows a valid gate file with all three kinds of check")
    func example() throws {
        let text = try #require(try blocks().first)
        let place = Self.root.appendingPathComponent("Benchmarks/Gates/example.yaml").path
        let gate = try GateFile.parse(text, path: place)
        #expect(Set(gate.checks.map(\.kind)) == Set(GateCheck.Kind.allCases))
    }

    @Test("the gating page shows a valid gate file whose commands start the servers")
    func servers() throws {
        let gate = try GateFile.parse(try #require(try blocks().last), path: "ci/gate.yaml")
        guard case .paired(let check)? = gate.checks.first?.subject else {
            Issue.record("the check isn't paired")
            return
        }
        #expect(check.servers?.b.text.hasPrefix("./server") == true && check.servers?.b.folder == "./ci/")
    }
}
