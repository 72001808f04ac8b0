import Foundation

/// A Markdown file of the project.
struct Page: CustomStringConvertible {
    /// The lines of a block marked `<!-- tested -->` or `<!-- tested: exits with N -->`.
    struct Example {
        var commands: [String] = []
        var status: Int32
        /// The block of text that directly follows it.
        var output: [String] = []
    }

    /// The pages to read in order.
    static let guide = [
        "tutorial", "measuring", "your-system", "your-cluster", "gating", "faults", "choosing", "trust", "distributed",
        "extending",
    ].map { Page(path: "Documentation/\($0).md") }

    static let all: [Page] = {
        let folder = Command.package.appending(path: "Documentation").path
        let names = (FileManager.default.subpaths(atPath: folder) ?? []).filter {
            $0.hasSuffix(".md") && !$0.contains(".build/")
        }
        let paths = ["README.md", "Benchmarks/README.md", "results/README.md"] + names.map { "Documentation/\($0)" }
        return guide + paths.sorted().filter { !guide.map(\.path).contains($0) }.map(Page.init)
    }()

    /// Relative to the package.
    let path: String

    var description: String { path }
    var file: URL { Command.package.appending(path: path) }
    var text: String { get throws { try String(contentsOf: file, encoding: .utf8) } }
    var isGenerated: Bool { get throws { try text.hasPrefix("<!-- Generated") } }

    /// The number of words, those of commands and tables included.
    var words: Int {
        get throws {
            try text.split(whereSeparator: \.isWhitespace).count { $0.contains { $0.isLetter || $0.isNumber } }
        }
    }

    var examples: [Example] {
        get throws {
            let pattern =
                /<!-- tested(?:: exits with (\d+))? -->\n```sh\n((?s).*?)\n```\n(?:\n```text\n((?s).*?)\n```)?/
            return try text.matches(of: pattern).map { match in
                Example(
                    commands: match.2.replacing("\\\n", with: " ").split(separator: "\n").map(String.init),
                    status: match.1.flatMap { Int32($0) } ?? 0,
                    output: match.3?.split(separator: "\n").map(String.init) ?? [])
            }
        }
    }

    /// The lines outside code blocks.
    private var prose: [String] {
        get throws {
            var isCode = false
            return try text.components(separatedBy: "\n").filter { line in
                if line.hasPrefix("```") { isCode.toggle() }
                return !isCode
            }
        }
    }

    /// The targets of links and images.
    var links: [String] {
        get throws {
            try prose.flatMap { (line: String) -> [String] in
                // Inline code such as `[UInt8](repeating:count:)` looks like a link.
                let pieces = line.components(separatedBy: "`")
                let plain = stride(from: 0, to: pieces.count, by: 2).map { pieces[$0] }.joined()
                return plain.components(separatedBy: "](").dropFirst().map { $0.components(separatedBy: ")")[0] }
            }
        }
    }

    /// The anchors that GitHub gives the headings.
    var anchors: [String] {
        get throws {
            try prose.filter { $0.hasPrefix("#") }.map { (heading: String) -> String in
                let title = heading.drop(while: { $0 == "#" || $0 == " " }).lowercased()
                let kept: String = title.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }
                return kept.replacingOccurrences(of: " ", with: "-")
            }
        }
    }
}
