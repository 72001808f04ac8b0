import ByteCoding
import ProtocolKit
import Testing

@testable import Consensus

/// A sloppy quorum of a read needn't meet that of a write, so a read can answer null although no data is lost.
@Suite("Dynamo's reads after a restart of all five nodes")
struct DynamoRestartTests {
    private func restartAll(_ cluster: DynamoCluster) {
        for node in 0..<5 { cluster.kill(node) }
        for node in 0..<5 { cluster.start(node) }
    }

    private func copies(in cluster: DynamoCluster) -> Int { (0..<5).count { cluster.cell("k", at: $0) != nil } }

    @Test(
        "stand-ins answer null if links to the replicas are late, and a strict quorum refuses",
        arguments: [true, false])
    func lateLinks(hasHints: Bool) {
        let cluster = DynamoCluster(5, options: .with { $0.hasHints = hasHints })
        let order = cluster.preferences("k")
        #expect(cluster.call(.set("k", "v"), at: order[0]) == .done)
        for replica in order[..<3] { cluster.setCut(replica, order[4], true) }
        restartAll(cluster)
        let read = cluster.ask(.read("k"), at: order[4])
        cluster.wait(.milliseconds(200))
        #expect(cluster.answer(to: read) == nil)
        cluster.wait(.milliseconds(100))
        let expected: DynamoResponse = hasHints ? .absent : .refused(.noLeader)
        #expect(cluster.answer(to: read) == expected)
        #expect(copies(in: cluster) == 3)
        cluster.setCut(order[0], order[4], false)
        #expect(cluster.call(.read("k"), at: order[4]) == .value("v"))
    }

    @Test(
        "when two replicas time out, the third answers null only if it has missed the write", arguments: [true, false])
    func silentReplicas(hasMissed: Bool) {
        let cluster = DynamoCluster(5)
        let order = cluster.preferences("k")
        cluster.slowDisk(order[0], hasMissed)
        #expect(cluster.call(.set("k", "v"), at: order[1]) == .done)
        restartAll(cluster)
        cluster.slowDisk(order[0], false)
        let read = cluster.ask(.read("k"), at: order[0])
        cluster.wait(.milliseconds(300)) { order[1...2].contains(Int($0.from.rawValue)) }
        let expected: DynamoResponse = hasMissed ? .absent : .value("v")
        #expect(cluster.answer(to: read) == expected)
        cluster.wait(.seconds(5))
        #expect(copies(in: cluster) == 3)
    }

    @Test("a write that only stand-ins hold reads as null with all links up, until the hints are delivered")
    func undeliveredHints() {
        let cluster = DynamoCluster(5)
        let order = cluster.preferences("k")
        for replica in order[..<3] { cluster.kill(replica) }
        #expect(cluster.call(.set("k", "v"), at: order[4]) == .done)
        restartAll(cluster)
        #expect(cluster.call(.read("k"), at: order[0]) == .absent)
        cluster.wait(.seconds(1))
        #expect(cluster.call(.read("k"), at: order[0]) == .value("v"))
    }
}
