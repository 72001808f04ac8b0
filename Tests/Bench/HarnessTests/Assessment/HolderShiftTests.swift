import ProtocolKit
import Testing

@testable import Records

@Suite("The adapters that hold abandoned locks")
struct HolderShiftTests {
    @Test(
        "a group stops at each moment that can cost a lease, and the first and last crash come first",
        arguments: [
            (1, "1s kill 0; 2s restart 0", [0]), (1, "1s kill 0; 2s restart 0; 5s kill 0; 6s restart 0", [0, 2]),
            (3, "1s kill 0; 1s kill 1; 2s restart 0; 2s restart 1", [0, 2]), (1, "1s run: true; 2s run: true", [0, 1]),
            (3, "1s pause 0; 2s resume 0; 3s kill 0; 4s kill 1; 5s kill 2; 6s restart 0; 7s kill 0", [2, 3, 6]),
        ])
    func changes(nodes: Int, faults: String, changes: [Int]) throws {
        var plan = try RecordExamples.plan()
        plan.nodes = nodes
        plan.faults = try faults.split(separator: "; ").map { try TimedFault(parsing: String($0)) }
        let shifts = HolderShifts(plan)
        #expect(shifts.changes.sorted() == changes)
        #expect(shifts.adapters == nodes * (changes.count + 1) && shifts.adapters <= HolderShifts.mostAdapters)
    }

    @Test("running servers get at most four further ones")
    func drill() throws {
        var plan = try RecordExamples.plan()
        plan.subject = .external
        plan.nodes = 5
        plan.faults = try (1...6).map { try TimedFault(parsing: "\($0)s run: true") }
        #expect(HolderShifts(plan).allAdapters == 4 && HolderShifts(plan).changes == [0, 5])
    }
}
