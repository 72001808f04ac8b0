import Harness
import ProtocolKit
import Systems
import Testing
import Tier

@Suite("Descriptions of systems", .takingTurns)
struct CatalogueFlawTests {
    @Test("no system contradicts itself")
    func sound() {
        #expect(SystemCatalogue(SystemCatalogue.all.entries).flaws == [])
    }

    private struct Contradicting: SystemOptions {
        init(_ options: inout OptionReader) {
            _ = options.integer("batch", 1...8, default: 9, "most entries")
            _ = options.toggle("batch", default: true, "the same name again")
        }
    }

    @Test("an inconsistent descriptor is refused with its flaws")
    func contradictions() {
        let entry = CatalogueEntry(
            descriptor: SystemDescriptor(
                name: "odd", family: .locks, summary: "", source: "", options: Contradicting.self, defaultNodes: 4,
                nodeRange: 1...3),
            service: .threadLock, subject: .threads)
        #expect(
            SystemCatalogue([entry, entry]).flaws.filter { !$0.hasPrefix("two systems") }.prefix(3) == [
                "odd: the default of option batch is 9, which isn't one of its values: 1...8",
                "odd: option batch is declared twice", "odd: its default number of nodes is 4, and it runs on 1...3",
            ])
        #expect(SystemCatalogue([entry, entry]).flaws.contains("two systems are called odd"))
    }

    @Test("no more nodes may fail than there are")
    func faultModel() {
        #expect(FaultModel(tolerated: 3).flaws(nodes: 3) == ["it says that 3 of 3 nodes may fail"])
        #expect(FaultModel(tolerated: 0, largerSets: [[0, 5]]).flaws(nodes: 3).count == 1)
        #expect(FaultModel(tolerated: 2, largerSets: [[0, 1, 2]]).flaws(nodes: 5) == [])
    }
}
