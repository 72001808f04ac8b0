import Foundation
import Testing

/// Code that isn't specialised is correct and several times slower, so no other test would notice.
@Suite("The runtimes' code for one system")
struct SpecialisationTests {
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
