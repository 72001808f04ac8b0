import Foundation
import Testing
import Tier

@Suite("The page on the architecture", .takingTurns)
struct ArchitecturePageTests {
    private let page = Page(path: "Documentation/architecture.md")

    /// The texts between backticks, and the words of the diagram.
    private func names() throws -> Set<String> {
        let parts = try page.text.components(separatedBy: "```")
        let quoted = (parts[0] + parts[2]).matches(of: /`([^`]+)`/).map { String($0.1) }
        return Set(quoted + parts[1].matches(of: /[A-Z]\w+/).map { String($0.0) })
    }

    private func output(of script: String) async throws -> Set<String> {
        Set(try await Command.run([], shell: script).output.split(separator: "\n").map(String.init))
    }

    private func modules() async throws -> Set<String> { try await output(of: "basename -a Sources/*/*") }

    @Test("every type, module and path that it names exists")
    func existence() async throws {
        let types = try await output(
            of: "grep -rhoE '\\b(struct|class|enum|protocol) [A-Z]\\w+' Sources --include='*.swift' | cut -d ' ' -f 2")
        let known = types.union(try await modules())
        for name in try names() where name.first?.isUppercase == true {
            let isPath = FileManager.default.fileExists(atPath: Command.package.appending(path: name).path)
            let type = String(name.prefix { $0 != "." })
            #expect(isPath || known.contains(type), "there is no \(name)")
        }
    }

    @Test("it names every module but the shims for C and the specialised runtimes")
    func completeness() async throws {
        let wanted = try await modules().filter { !$0.hasSuffix("Runtimes") && !$0.starts(with: /C[A-Z]/) }
        #expect(wanted.contains("Harness"))
        #expect(try wanted.subtracting(names()) == [])
    }
}
