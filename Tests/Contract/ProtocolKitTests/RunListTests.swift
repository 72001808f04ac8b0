import Testing

@testable import ProtocolKit

@Suite("A run's list")
struct RunListTests {
    /// More than a kilobyte, so that a piece has some hundreds.
    private struct Large: Sendable, Equatable {
        var number: Int
        var words = SIMD64<UInt64>(repeating: 0)
        var more = SIMD64<UInt64>(repeating: 0)
    }

    @Test("a list keeps its elements in order across chunks", arguments: [0, 1, 2, 3])
    func order(pieces: Int) {
        let count = max(1, RunList<Large>.pieceCount * pieces + pieces - 1)
        var list = RunList<Large>()
        for number in 0..<count { list.append(Large(number: number)) }
        #expect(list.count == count)
        #expect(list.map(\.number) == Array(0..<count))
        #expect(list.all.map(\.number) == Array(0..<count))
        #expect(list.indices.allSatisfy { list[$0].number == $0 })
    }

    @Test("a new list is empty")
    func empty() {
        #expect(RunList<Large>().isEmpty && RunList<Large>().all.isEmpty)
    }
}
