import Foundation
import Testing
import Tier

@Suite("The README and the manual")
struct ReadmeTests {
    private struct Example {
        var command: String
        var status: Int32
    }

    /// The README and every page in `Documentation` and `Documentation/systems`, relative to the package.
    static let pages: [String] =
        ["README.md"]
        + ["Documentation", "Documentation/systems"].flatMap { (folder: String) -> [String] in
            let path = Command.package.appendingPathComponent(folder).path
            let names = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
            return names.filter { $0.hasSuffix(".md") }.sorted().map { "\(folder)/\($0)" }
        }

    private static func text(of page: String) throws -> String {
        try String(contentsOf: Command.package.appendingPathComponent(page), encoding: .utf8)
    }

    /// The commands in the code blocks marked `<!-- tested -->` or `<!-- tested: exits with N -->`, in order.
    private static func examples(in page: String) throws -> [Example] {
        let text = try Self.text(of: page)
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

    @Test(
        "every marked command runs, in the order of its page", .timeLimit(.minutes(20)),
        arguments: Tier.sample(1, of: ReadmeTests.pages))
    func commandsRun(page: String) async throws {
        let examples = try Self.examples(in: page)
        try await TemporaryFolder.with { folder in try await run(examples, in: folder) }
    }

    @Test("the marked commands are found, with their exit codes")
    func commandsAreFound() throws {
        #expect(try Self.examples(in: "README.md").count >= 3)
        #expect(try Self.examples(in: "Documentation/gating.md").map(\.status) == [0, 5, 5])
        #expect(try Self.pages.flatMap { try Self.examples(in: $0) }.count >= 40)
    }

    private func run(_ examples: [Example], in folder: URL) async throws {
        for name in ["Benchmarks", "Documentation"] {
            try FileManager.default.createSymbolicLink(
                at: folder.appendingPathComponent(name),
                withDestinationURL: Command.package.appendingPathComponent(name))
        }
        for example in examples {
            let words = Command.arguments(of: example.command)
            // A trial of a debug build is never valid, and a quick comparison or search decides nothing. Verdicts still count.
            let excuse =
                words[0] == "run" && example.status != 5 && !words.contains("--allow-invalid")
                ? ["--allow-invalid"] : []
            let result = try await Command.run(words + excuse, in: folder, environment: ["COORDBENCH_QUICK": "1"])
            let isUndecided =
                (words[0] == "compare" || words.contains("--find-max")) && result.status == 5
                && !result.output.contains("unproved")
            #expect(result.status == example.status || isUndecided, "\(example.command): \(result.testDescription)")
            #expect(!result.output.isEmpty, "\(example.command)")
        }
    }

    @Test("the page of exit codes lists each of them")
    func exitCodes() throws {
        let text = try Self.text(of: "Documentation/exit-codes.md")
        for code in ["0", "3", "4", "5", "64", "65", "69", "70", "73, 74", "130"] {
            #expect(text.contains("| \(code) |"), "\(code)")
        }
    }

    @Test("every relative link leads to a file, and every anchor to a heading", arguments: ReadmeTests.pages)
    func linksResolve(page: String) throws {
        let source = Command.package.appendingPathComponent(page)
        for link in try Self.links(in: source) where !link.contains("://") {
            let parts = link.components(separatedBy: "#")
            let target = parts[0].isEmpty ? source : source.deletingLastPathComponent().appendingPathComponent(parts[0])
            guard FileManager.default.fileExists(atPath: target.path) else {
                Issue.record("\(page): \(link) leads to no file")
                continue
            }
            guard parts.count > 1 else { continue }
            let anchors = try Self.anchors(in: target)
            #expect(anchors.contains(parts[1]), "\(page): \(link) leads to no heading")
        }
    }

    /// The lines of a page outside its code blocks.
    private static func prose(of file: URL) throws -> [String] {
        var isCode = false
        return try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\n").filter { line in
            if line.hasPrefix("```") { isCode.toggle() }
            return !isCode
        }
    }

    /// The targets of a page's links and images.
    private static func links(in file: URL) throws -> [String] {
        try prose(of: file).flatMap { (line: String) -> [String] in
            // Inline code such as `[UInt8](repeating:count:)` looks like a link.
            let pieces = line.components(separatedBy: "`")
            let plain = stride(from: 0, to: pieces.count, by: 2).map { pieces[$0] }.joined()
            return plain.components(separatedBy: "](").dropFirst().map { $0.components(separatedBy: ")")[0] }
        }
    }

    /// The anchors that GitHub gives a page's headings.
    private static func anchors(in file: URL) throws -> [String] {
        try prose(of: file).filter { $0.hasPrefix("#") }.map { (heading: String) -> String in
            let title = heading.drop(while: { $0 == "#" || $0 == " " }).lowercased()
            let kept: String = title.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }
            return kept.replacingOccurrences(of: " ", with: "-")
        }
    }
}
