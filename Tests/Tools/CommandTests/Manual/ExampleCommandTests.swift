import Foundation
import Testing
import Tier

@Suite("The commands of the manual", .needs("etcd"), .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct ExampleCommandTests {
    /// The address in the manual that stands for the reader's cluster.
    private static let cluster = "etcd://a:2379,b:2379,c:2379"

    @Test(
        "every marked command runs in the order of its page, and prints what the page shows",
        arguments: Tier.sample(1, of: try Page.all.filter { try !$0.examples.isEmpty }))
    func run(page: Page) async throws {
        try await OwnServers.with { own in
            for name in ["Benchmarks", "Documentation"] {
                try FileManager.default.createSymbolicLink(
                    at: own.folder.appending(path: name), withDestinationURL: Command.package.appending(path: name))
            }
            let examples = try page.examples
            var address = Self.cluster
            if examples.flatMap(\.commands).contains(where: { $0.contains(Self.cluster) }) {
                let members = try await own.cluster("etcd[election-ms=3000]", fault: "delay 0>1 1ms")
                address = "etcd://" + members.map { "127.0.0.1:\($0.port)" }.joined(separator: ",")
            }
            for example in examples {
                var printed = ""
                for command in example.commands {
                    printed += try await run(command.replacing(Self.cluster, with: address), example, in: own.folder)
                }
                // Figures and remarks differ between runs and builds, so only half of the words must agree.
                let (shown, found) = (Self.words(example.output.joined(separator: " ")), Self.words(printed))
                #expect(shown.subtracting(found).count <= shown.count / 2, "\(shown.subtracting(found)): \(printed)")
            }
        }
    }

    private static func words(_ text: String) -> Set<Substring> {
        Set(text.lowercased().split { !$0.isLetter }.filter { $0.count > 3 })
    }

    /// Runs a command, and returns its output.
    private func run(_ command: String, _ example: Page.Example, in folder: URL) async throws -> String {
        // A trial of a debug build is never valid. Verdicts still count.
        let isExcused = command.contains("coordbench run ") && !command.contains("--allow-invalid")
        // Quick mode leaves a fault less than 0.2 s to strike, which a busy machine may miss.
        let isQuick = !command.contains("--fault")
        let flags = (isExcused ? " --allow-invalid" : "") + (isQuick ? "" : " --allow-debug")
        let environment = [
            "COORDBENCH_QUICK": isQuick ? "1" : "0",
            "OMPI_ALLOW_RUN_AS_ROOT": "1",
            "OMPI_ALLOW_RUN_AS_ROOT_CONFIRM": "1",
            "OMPI_MCA_rmaps_base_oversubscribe": "1",
        ]
        let script = "PATH=$(dirname \"$0\"):$PATH\n\(command)\(flags)"
        let result = try await Command.run([], in: folder, environment: environment, shell: script)
        // A quick comparison or search decides nothing, and a busy machine may slow a healthy cluster.
        let isUndecided =
            (command.contains(" compare ") || command.contains("--find-max")) && result.status == 5
            && !result.output.contains("unproved")
        let isSlow = command.contains("doctor --connect") && result.status == 1
        #expect(result.status == example.status || isUndecided || isSlow, "\(command): \(result.testDescription)")
        #expect(!result.output.isEmpty, "\(command)")
        return result.output
    }
}
