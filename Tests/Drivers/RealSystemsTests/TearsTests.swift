import Testing

@testable import RealSystems

@Suite("The torn writes that a pass needs")
struct TearsTests {
    @Test("losses go on until many have torn a write, or none does", arguments: [(1, 32), (3, 96), (100, 12)])
    func losses(period: Int, expected: Int) {
        var tears = Tears()
        #expect(!tears.isDue)
        var losses = 0
        repeat {
            losses += 1
            tears.note(isTorn: losses % period == 0)
        } while tears.isDue && losses < 200
        #expect(losses == expected)
    }
}
