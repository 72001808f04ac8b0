import Foundation
import Testing
import Tier

@Suite("The shape of the manual", .takingTurns)
struct ManualTests {
    @Test("the README, the guide, the figures and all that is written by hand stay within their words")
    func length() throws {
        let readme = Page(path: "README.md")
        #expect(try readme.words <= 600)
        #expect(try readme.links.count { !$0.hasSuffix(".png") } <= 10)
        #expect(try Page(path: "Documentation/figures.md").words <= 1_200)
        #expect(try Page.guide.reduce(0) { try $0 + $1.words } <= 14_000)
        #expect(try Page.all.filter { try !$0.isGenerated }.reduce(0) { try $0 + $1.words } <= 22_000)
    }

    @Test("a page of the guide starts with a tested command and its output", arguments: Page.guide)
    func start(page: Page) throws {
        #expect(try page.text.components(separatedBy: "```")[0].contains("<!-- tested"))
        #expect(try page.examples.first?.output.isEmpty == false)
    }

    @Test("every marked block is found", arguments: Page.all)
    func marks(page: Page) throws {
        #expect(try page.examples.count == page.text.ranges(of: "\n<!-- tested").count)
    }

    @Test("every relative link leads to a file, and every anchor to a heading", arguments: Page.all)
    func links(page: Page) throws {
        let folder = (page.path as NSString).deletingLastPathComponent
        for link in try page.links where !link.contains("://") {
            let parts = link.components(separatedBy: "#")
            let target = parts[0].isEmpty ? page : Page(path: "./\(folder)/\(parts[0])")
            guard FileManager.default.fileExists(atPath: target.file.path) else {
                Issue.record("\(link) leads to no file")
                continue
            }
            if parts.count > 1 { #expect(try target.anchors.contains(parts[1]), "\(link) leads to no heading") }
        }
    }

    @Test("every page that a message, a help text or a comment names exists")
    func mentions() async throws {
        let search =
            "grep -rhoE --exclude-dir=.build --exclude-dir=Corpus 'Documentation/[A-Za-z/-]+[.]md' "
            + "Sources Benchmarks Compatibility Documentation Packaging Tests .ci .github"
        let paths = Set(try await Command.run([], shell: search).output.split(separator: "\n").map(String.init))
        #expect(paths.contains("Documentation/reference/metrics.md"))
        #expect(paths.subtracting(Page.all.map(\.path)) == [])
    }
}
