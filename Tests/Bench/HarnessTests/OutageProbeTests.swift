import KeyValue
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Testing
import Tier
import Verification

@testable import Deployments
@testable import Harness
@testable import LoadGeneration

/// Loses every request of a user, and serves every probe.
private struct Forgetful: OutsideSystem {
    typealias ProvidedService = KeyValueService

    final class Clients: Driver, ProbingDriver {
        var onComplete: (Int, OperationID, Completion<KeyValueResponse>, UInt64) -> Void = { _, _, _, _ in }
        let unusedServers: [Int] = []
        let errors = ServerErrors()

        func invoke(_ client: Int, _ id: OperationID, _ operation: consuming KeyValueCommand, at now: UInt64) {}
        func probe(by client: Int, at now: UInt64, onService: @escaping (UInt64) -> Void) { onService(now) }
        func cut(_ client: Int, from servers: [Int]) {}
        func stop() {}
    }

    final class Server: Deployment {
        let addresses: [SocketAddress] = [.anyLoopback]
        func apply(_ fault: Fault) {}
    }

    static let descriptor = SystemDescriptor(
        name: "forgetful", family: .consensus, summary: "a test", source: "none", defaultNodes: 1, nodeRange: 1...1)
    static let durabilities = [Durability.memory]
    let promise = ConsistencyModel.linearizable

    init(options: VariantOptions) {}

    func makeDriver(_ settings: DriverSettings) -> Clients { Clients() }
    func deploy(_ request: DeploymentRequest) throws -> any Deployment { Server() }
}

@Suite("Probes while all users wait", .takingTurns)
struct OutageProbeTests {
    @Test("clients take turns until one is served, which then probes at every look")
    func turns() {
        var probes = OutageProbes(clients: [3, 5], patienceNanoseconds: 100)
        #expect([99, 100, 199, 200].map { probes.prober(stalledSince: 0, at: $0) } == [nil, 3, nil, 5])
        probes.noteService()
        #expect(probes.prober(stalledSince: 0, at: 220) == 5)
        probes.noteService()
        #expect(probes.prober(stalledSince: 230, at: 240) == nil)
    }

    @Test("a served probe ends the outage, and is no completed operation", .slow)
    func lostRequests() async throws {
        var catalogue = SystemCatalogue()
        catalogue.add(Forgetful.self)
        let scenario = try Scenario(flags: [
            (.systems, ["forgetful"]), (.faults, ["1ms kill 0"]), (.duration, ["2s"]), (.warmUp, ["0"]),
            (.mix, ["put=1"]), (.timeout, ["100ms"]), (.judge, ["off"]),
        ])
        let trial = try Plan([scenario], catalogue: catalogue).trials[0]
        let record = try await inTrialEnvironment { [catalogue] in try #require(try catalogue.perform(trial, in: $0)) }
        #expect(record.availability.flatMap { $0.outages ?? [] }.contains { $0.end == .served })
        #expect(record.allOperations.completed == 0)
    }
}
