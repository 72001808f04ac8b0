import Foundation
import Testing
import Tier

/// Code that isn't specialised is correct and several times slower, so no other test would notice.
@Suite("The runtimes' code for one system", .takingTurns)
struct SpecialisationTests {
    /// Tests/run optimises only one family. Tests/release looks at the code of all.
    @Test("each family is registered by a function that another module can specialise")
    func registered() async throws {
        let search = "cd '\(Command.package.path)' && grep -rhB1 -E '^[a-z]* ?func register[A-Z]' Sources/Systems"
        let found = try await Command.run([], shell: search).output.matches(of: /(.*)\n(.*)func (register\w+)/)
        let hidden = found.filter { $0.1 != "@inlinable" || $0.2 != "public " }.map { $0.3 }
        #expect(found.count >= 9 && hidden.isEmpty, "\(hidden)")
    }

    @Test(
        "a family's module has its own nodes, clients, load and simulator",
        .enabled(if: ProcessInfo.processInfo.environment["COORDBENCH_TEST_BUILD"] == "1", "it needs Tests/run's build"))
    func specialised() async throws {
        let symbols = try await Command.run(
            [],
            shell: #"nm --defined-only "$(dirname "$0")"/TransactionRuntimes.build/*.o | swift demangle --simplified"#)
        let types = ["HostedNode", "ClientHost", "ServiceSession", "SystemUnderTest", "NodesUnderTest"]
        #expect(types.filter { !symbols.output.contains("specialized \($0).") } == [], "\(symbols.errors)")
    }
}
