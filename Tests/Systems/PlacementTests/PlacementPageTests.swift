import Foundation
import Testing

@testable import Placement

@Suite("The page about placement")
struct PlacementPageTests {
    @Test("the placement page has the table of the functions' capabilities")
    func capabilities() throws {
        let package = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent()
            .deletingLastPathComponent()
        let page = try String(
            contentsOf: package.appendingPathComponent("Documentation/reference/placement.md"), encoding: .utf8)
        let table = PlacementCatalogue.capabilities.joined(separator: "\n")
        #expect(page.contains(table + "\n\n"), "the page must have this table:\n\(table)")
    }
}
