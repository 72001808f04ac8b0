import Consensus
import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

@Suite("Leaving the first election to the first node", .takingTurns)
struct FirstElectionTests {
    @Test("a node that votes from its start keeps its timers, with which it repeats lost votes")
    func votingNode() throws {
        let (system, members) = (try ZabSystem(options: VariantOptions()), [NodeID(0), NodeID(1), NodeID(2)])
        let hosts = try members.map { id in
            var configuration = NodeConfiguration(id: id, members: members, cluster: 1, durability: .memory)
            configuration.yieldsToFirstNode = true
            return try NodeHost(system, configuration: configuration)
        }
        defer { for host in hosts { host.stop() } }
        // The other nodes don't start, so no leader ends a wait.
        let host = hosts[1]
        host.start(addresses: hosts.map(\.memberAddress))
        #expect(host.loop.ask { host.timersHeldUntil } == 0)
    }
}
