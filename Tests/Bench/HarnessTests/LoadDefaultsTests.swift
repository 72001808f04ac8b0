import ProtocolKit
import Records
import Systems
import Testing
import Tier

@testable import Harness

@Suite("A service's own default load", .takingTurns)
struct LoadDefaultsTests {
    @Test(
        "locks are few and held for a while, unless the settings say otherwise",
        arguments: [
            ("lamport", "clients: 16", 8, 100_000), ("redlock", "hold: 0", 8, 0),
            ("lock-server", "key-count: 500", 500, 100_000), ("lock-server", "keys: 'conflict:1'", 1_000, 100_000),
            ("optimistic-update", "clients: 16", 8, 0), ("raft", "clients: 16", 1_000, 0),
        ] as [(String, String, Int, UInt64)])
    func defaults(system: String, setting: String, keys: Int, hold: UInt64) throws {
        let scenario = try ScenarioFile.parse("trials: [{systems: \(system), \(setting)}]", path: "s.yaml")
        let workload = try #require(try Plan([scenario], catalogue: .all).trials.first).workload
        #expect(workload.keyCount == keys && workload.holdNanoseconds == hold)
    }
}
