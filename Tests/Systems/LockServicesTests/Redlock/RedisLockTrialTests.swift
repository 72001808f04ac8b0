import Foundation
import LockServices
import LoopbackRuntime
import Measurement
import ProtocolKit
import RESP
import Records
import Testing
import Tier

@testable import Deployments
@testable import Harness
@testable import InputFiles
@testable import LoadGeneration
@testable import RESPServers

@Suite("Locks on external servers", .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct RedisLockTrialTests {
    private static let catalogue = SystemCatalogue([
        CatalogueEntry(cluster: ClusterEntry(RedisLockSystem.self)),
        CatalogueEntry(cluster: ClusterEntry(RedlockSystem.self)),
    ])

    @Test(
        "a trial acquires, checks and releases locks on all the given servers",
        arguments: [("redlock", 3), ("redis-lock", 1)])
    func ownServers(system: String, nodes: Int) async throws {
        try await onThread {
            let configuration = NodeConfiguration(
                id: NodeID(0), members: (0..<UInt32(nodes)).map(NodeID.init), cluster: 1, durability: .memory)
            let cluster = try SharedCluster(
                configuration, nil, [],
                makeHost: Self.catalogue.cluster(named: system).compiled.hosts(VariantOptions(), nil))
            defer { cluster.stop() }
            _ = try cluster.waitUntilReady()
            let addresses = cluster.addresses.map(\.client.description)
            try Self.run(system, on: addresses)
            for node in cluster.addresses.indices {
                #expect(try cluster.info(of: node)["keys"] == "0", "server \(node) has keys left")
            }
        }
    }

    @Test("a plan requires as many Redis servers as the algorithm needs")
    func planned() throws {
        let facts = try #require(ServerIdentity(facts: ["redis_version": "7.0.15", "aof_enabled": "0"]))
        let addresses = (1...5).map { "127.0.0.1:700\($0)" }
        func trials(_ system: String, on count: Int) throws -> [PlannedTrial] {
            let scenario = try Scenario(flags: [
                (.connect, [addresses.prefix(count).joined(separator: ",")]), (.systems, [system]),
            ])
            let servers = KnownServers(Dictionary(uniqueKeysWithValues: addresses.map { ($0, facts) }))
            return try Plan([scenario], catalogue: Self.catalogue, servers: servers).trials
        }
        let trial = try #require(try trials("redlock", on: 5).first)
        #expect(trial.variant == "redlock" && trial.subject == .external && trial.nodes == 5)
        #expect(trial.workload.mix.kinds == ["acquire", "release"])
        #expect(try trials("redis-lock", on: 1).count == 1)
        for (system, count, hint) in [("redlock", 2, "it takes 3 to 64"), ("redis-lock", 2, "it takes 1")] {
            let error = #expect(throws: ScenarioError.self) { try trials(system, on: count) }
            #expect(error?.reason.contains(hint) == true, "\(error?.reason ?? "accepted")")
        }
    }

    @Test("a plan refuses a lease that the servers would refuse, and names the option")
    func longLease() throws {
        func plan(_ system: String) throws -> Plan {
            try Plan([try Scenario(flags: [(.systems, [system]), (.lease, ["60s"])])], catalogue: Self.catalogue)
        }
        let error = #expect(throws: ScenarioError.self) { try plan("redlock") }
        #expect(error?.reason.contains("longest-lease=60000") == true)
        #expect(try plan("redlock[longest-lease=60000]").trials.count == 1)
    }

    /// Runs blocking work on a thread of its own, not in the tests' pool.
    private func onThread(_ body: @escaping @Sendable () throws -> Void) async throws {
        try await withCheckedThrowingContinuation { (done: CheckedContinuation<Void, any Error>) in
            Thread { done.resume(with: Result { try body() }) }.start()
        }
    }

    /// Runs a short trial on servers and checks its record.
    private static func run(_ system: String, on addresses: [String]) throws {
        let folder = NSTemporaryDirectory() + "redis-lock-\(UUID().uuidString)"
        try AtomicFile.makeFolder(folder)
        defer { FileTree.remove(folder) }
        let environment = TrialEnvironment(
            host: try HostFacts.current(folder: folder),
            floor: try MachineFloor.measure(folder: folder, isUsed: false, Interruption()),
            allocations: .unavailable, dataFolder: folder, executable: "/none", interruption: Interruption())
        let scenario = try Scenario(flags: [
            (.connect, [addresses.joined(separator: ",")]), (.systems, [system]), (.clients, ["4"]), (.keyCount, ["2"]),
            (.duration, ["300ms"]), (.warmUp, ["20ms"]), (.hold, ["1ms"]),
        ])
        let servers = try KnownServers(of: [scenario], passwords: ServerPasswords(), catalogue: catalogue)
        let plan = try #require(try Plan([scenario], catalogue: catalogue, servers: servers).trials.first)
        #expect(plan.variant == system && plan.nodes == addresses.count && plan.durability == .memory)
        let record = try #require(try catalogue.perform(plan, in: environment))
        #expect(record.arrivals.completed > 0 && record.warnings == [], "\(record.warnings)")
        #expect(record.counters.requests ?? 0 > 0)
        #expect(record.verdicts.map(\.verdict) == [.correct], "\(record.verdicts)")
    }
}
