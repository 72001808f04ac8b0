import Testing

@testable import Database

@Suite("A node's list of groups")
struct GroupListTests {
    @Test("it names the groups of the latest changes, and none once they are too many or groups have moved")
    func changes() throws {
        var groups = GroupList()
        let group = try SteppedDatabase()[0]
        for _ in 0..<3 { groups.insert(group, at: 0) }
        let start = groups.changeCount
        #expect(groups.place(ofChange: start - 17) == nil && groups[1].id == group.id && groups.changeCount == start)
        for change in 0..<16 { groups[change % 3].patience += 1 }
        let places: [Int?] = (0..<16).map { $0 % 3 }
        #expect((0..<16).map { groups.place(ofChange: start + $0) } == places)
        groups[0].patience += 1
        #expect(groups.place(ofChange: start) == nil)
        let before = groups.changeCount
        groups.removeAll { _ in false }
        #expect(groups.place(ofChange: before) == nil)
    }
}
