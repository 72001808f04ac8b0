import ProtocolKit
import Testing

@testable import Database

@Suite("A replica of a partition that is behind")
struct GroupCatchUpTests {
    private let cluster: SteppedDatabase

    init() throws {
        cluster = try SteppedDatabase()
        cluster.tick(2)
    }

    @Test("a replica that has missed a few entries catches up without a snapshot")
    func byLog() {
        cluster.down = [2]
        cluster.fill(keys: 3)
        #expect(cluster.keys(at: 2) == 0)
        cluster.down = []
        cluster.isLost = { if case .piece = $0 { true } else { false } }
        cluster.tick(4)
        #expect(cluster.keys(at: 2) == 3)
    }

    @Test("a snapshot of several pieces is installed only when it is whole, and survives a restart")
    func bySnapshot() {
        cluster.down = [2]
        for _ in 0..<3 { cluster.fill(keys: 40) }
        cluster.down = []
        cluster.isLost = { if case .piece(_, 2, _, _, _) = $0 { true } else { false } }
        cluster.tick(5)
        #expect(cluster.keys(at: 2) == 0)
        cluster.isLost = { _ in false }
        cluster.tick(3)
        #expect(cluster.keys(at: 2) == 40)
        cluster.restart(2)
        #expect(cluster[2].state.digest == cluster[0].state.digest)
    }

    @Test("a deposed leader keeps its committed entries and loses the others")
    func conflict() {
        cluster.fill(keys: 2)
        cluster.down = [1, 2]
        cluster.fill(keys: 5)
        cluster.down = [0]
        cluster.tick(14)
        #expect(cluster[0].log.lastIndex > cluster[1].log.lastIndex)
        cluster.down = []
        cluster.tick(4)
        #expect(cluster[0].lastMark == cluster[1].lastMark)
        #expect(cluster.keys(at: 0) == 2)
    }
}
