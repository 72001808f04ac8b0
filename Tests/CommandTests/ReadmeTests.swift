import Foundation
import Testing

@Suite("The README")
struct ReadmeTests {
    private struct Example {
        var command: String
        var status: Int32
    }

    /// The commands in the code blocks marked `<!-- tested -->` or `<!-- tested: exits with N -->`, in order.
    private static func examples(in page: String) throws -> [Example] {
        let text = try String(contentsOf: Command.package.appendingPathComponent(page), encoding: .utf8)
        var examples: [Example] = []
        var status: Int32?
        var isInside = false
        for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
            if line == "<!-- tested -->" {
                status = 0
            } else if line.hasPrefix("<!-- tested: exits with "), line.hasSuffix(" -->") {
                status = Int32(line.dropFirst(24).dropLast(4))
            } else if line == "```sh", status != nil {
                isInside = true
            } else if line == "```" {
                (isInside, status) = (false, nil)
            } else if isInside, !line.isEmpty, let status {
                examples.append(Example(command: String(line), status: status))
            }
        }
        return examples
    }

    @Test("the README has commands that all run, in order, in quick mode", .timeLimit(.minutes(20)))
    func commandsRun() async throws {
        let examples = try Self.examples(in: "README.md")
        #expect(examples.count >= 8)
        try await TemporaryFolder.with { folder in
            try await run(examples, in: folder)
            #expect(
                FileManager.default.fileExists(atPath: folder.appendingPathComponent("results/latest/report.md").path))
        }
    }

    @Test(
        "every command on the pages about simulation, checking, locks among threads and atomic commit runs",
        .timeLimit(.minutes(20)),
        arguments: [
            "Documentation/simulation.md", "Documentation/checking.md", "Documentation/thread-locks.md",
            "Documentation/commit.md",
        ])
    func pages(page: String) async throws {
        let examples = try Self.examples(in: page)
        #expect(examples.count >= 3)
        #expect(examples.contains { $0.status == 4 })
        try await TemporaryFolder.with { folder in try await run(examples, in: folder) }
    }

    @Test("every command on the pages about gates and histories runs", .timeLimit(.minutes(20)))
    func gates() async throws {
        let examples =
            try Self.examples(in: "Documentation/gating.md") + Self.examples(in: "Documentation/history.md")
        #expect(examples.map(\.status) == [0, 5, 5, 5, 5])
        try await TemporaryFolder.with { folder in try await run(examples, in: folder) }
    }

    @Test(
        "every command on the pages about placement, comparing and load runs", .timeLimit(.minutes(20)),
        arguments: ["placement", "comparing", "load"])
    func guides(name: String) async throws {
        let examples = try Self.examples(in: "Documentation/\(name).md")
        #expect(examples.count >= 4)
        try await TemporaryFolder.with { folder in try await run(examples, in: folder) }
    }

    private func run(_ examples: [Example], in folder: URL) async throws {
        for name in ["Benchmarks", "Documentation"] {
            try FileManager.default.createSymbolicLink(
                at: folder.appendingPathComponent(name),
                withDestinationURL: Command.package.appendingPathComponent(name))
        }
        for example in examples {
            let words = Command.arguments(of: example.command)
            let result = try await Command.run(words, in: folder, environment: ["COORDBENCH_QUICK": "1"])
            // Exit code 5 is expected, because a trial of a debug build is never valid.
            let allowed = ["run", "compare"].contains(words[0]) ? [example.status, 5] : [example.status]
            #expect(allowed.contains(result.status), "\(example.command): \(result.testDescription)")
            #expect(!result.output.isEmpty, "\(example.command)")
        }
    }

    @Test("the README lists every exit code")
    func exitCodes() throws {
        let text = try String(contentsOf: Command.package.appendingPathComponent("README.md"), encoding: .utf8)
        for code in [
            "| 0 |", "| 3 |", "| 4 |", "| 5 |", "| 64 |", "| 65 |", "| 69 |", "| 70 |", "| 73, 74 |", "| 130 |",
        ] {
            #expect(text.contains(code), "\(code)")
        }
    }
}
