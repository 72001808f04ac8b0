import ByteCoding
import Consensus
import KeyValue
import LoopbackRuntime
import ProtocolKit
import RESP
import Records
import Testing
import Tier
import Verification

@testable import Deployments
@testable import Harness
@testable import InputFiles

/// A server that the harness knows only through a driver and a deployment.
private struct Stranger: OutsideSystem {
    typealias ProvidedService = KeyValueService

    struct Format: RequestFormat {
        func write(_ operation: KeyValueCommand, to output: inout ByteWriter) {
            KeyValueRequest(operation).encode(into: &output)
        }

        func read(_ input: UnsafeRawBufferPointer) throws -> (completion: Completion<KeyValueResponse>, bytes: Int)? {
            try RESPValue.parse(input, limits: RESPLimits()).map { value, bytes in
                (KeyValueResponse(value).map { .answered($0) } ?? .indeterminate(.malformedAnswer), bytes)
            }
        }
    }

    final class Server: Deployment {
        private let cluster: SharedCluster

        init(_ request: DeploymentRequest) throws {
            try AtomicFile.makeFolder(request.folder)
            cluster = try SharedCluster(
                try UnreplicatedSystem(options: VariantOptions(), mutation: nil),
                configuration: NodeConfiguration(
                    id: NodeID(0), members: [NodeID(0)], cluster: 1, durability: request.plan.durability),
                dataFolder: request.folder, replacing: [])
            _ = try cluster.waitUntilReady()
        }

        var addresses: [SocketAddress] { cluster.addresses.map(\.client) }
        func apply(_ fault: Fault) throws { try cluster.apply(fault) }
        func review(_ record: inout TrialRecord) { record.warnings.append("reviewed") }
        func stop(withinNanoseconds limit: UInt64) { cluster.stop(withinNanoseconds: limit) }
    }

    static let descriptor = SystemDescriptor(
        name: "stranger", family: .consensus, summary: "a test", source: "none", defaultNodes: 1, nodeRange: 1...1)
    static let durabilities = [Durability.synced, .memory]

    func hasLeader(among members: Int) -> Bool { true }
    let promise = ConsistencyModel.linearizable

    init(options: VariantOptions) {}

    func makeDriver(_ settings: DriverSettings) -> PipelineDriver<Format> { PipelineDriver(Format(), settings) }

    func deploy(_ request: DeploymentRequest) throws -> any Deployment { try Server(request) }
}

/// The same server, with a driver that answers a deletion as if it were a put, and can't read an append's answer.
private struct Muddler: OutsideSystem {
    typealias ProvidedService = KeyValueService

    struct Format: RequestFormat {
        func write(_ operation: KeyValueCommand, to output: inout ByteWriter) {
            Stranger.Format().write(operation, to: &output)
        }

        func read(_ input: UnsafeRawBufferPointer) throws -> (completion: Completion<KeyValueResponse>, bytes: Int)? {
            guard let (completion, bytes) = try Stranger.Format().read(input) else { return nil }
            guard case .answered(.integer(let number)) = completion else { return (completion, bytes) }
            guard number <= 1 else { throw OperationError.rejected }
            return (.answered(.done), bytes)
        }
    }

    static let descriptor = SystemDescriptor(
        name: "muddler", family: .consensus, summary: "a test", source: "none", defaultNodes: 1, nodeRange: 1...1)
    static let durabilities = [Durability.memory]

    func hasLeader(among members: Int) -> Bool { true }
    let promise = ConsistencyModel.linearizable

    init(options: VariantOptions) {}

    func makeDriver(_ settings: DriverSettings) -> PipelineDriver<Format> { PipelineDriver(Format(), settings) }

    func deploy(_ request: DeploymentRequest) throws -> any Deployment { try Stranger.Server(request) }
}

@Suite("A system with a driver and a deployment of its own", .takingTurns)
struct OutsideSystemTests {
    private static var catalogue: SystemCatalogue {
        var catalogue = SystemCatalogue()
        catalogue.add(Stranger.self)
        catalogue.add(Muddler.self)
        return catalogue
    }

    private func run(_ system: String = "stranger", mix: String = "get=50,put=50", durability: String, faults: [String])
        async throws -> TrialRecord
    {
        let scenario = try Scenario(flags: [
            (.systems, [system]), (.durability, [durability]), (.faults, faults), (.duration, ["2s"]),
            (.warmUp, ["0"]), (.clients, ["2"]), (.inFlight, ["2"]), (.think, ["1ms"]), (.mix, [mix]),
        ])
        let trial = try Plan([scenario], catalogue: Self.catalogue).trials[0]
        return try await inTrialEnvironment { try #require(try Self.catalogue.perform(trial, in: $0)) }
    }

    @Test(
        "it is struck by role, its driver connects again, and lost data are found", .slow,
        arguments: ["synced", "memory"])
    func restart(durability: String) async throws {
        let record = try await run(durability: durability, faults: ["300ms kill leader", "400ms restart 0"])
        #expect(record.faults.map(\.failure) == [nil, nil])
        #expect(record.allOperations.errorCount > 0 && record.warnings.contains("reviewed"))
        #expect(durability == "memory" ? record.verdict.isViolated : record.verdict.isCorrect, "\(record.verdicts)")
    }

    @Test("a client that is cut off sends nothing, so its operations fail", .slow)
    func cut() async throws {
        let record = try await run(durability: "memory", faults: ["300ms partition c0|rest", "900ms heal"])
        #expect(record.allOperations.errors.contains { $0.name == OperationError.unreachable.name })
        #expect(record.verdict.isCorrect, "\(record.verdicts)")
    }

    @Test("an answer of the wrong type isn't believed, though its driver passes it on", .slow)
    func misfit() async throws {
        let record = try await run("muddler", mix: "get=45,put=45,delete=10", durability: "memory", faults: [])
        #expect(record.allOperations.errors.contains { $0.name == OperationError.malformedAnswer.name })
        #expect(record.verdict.reason?.contains("didn't fit") == true, "\(record.verdicts)")
    }

    @Test("an answer that can't be read costs the verdict, though its operation only loses the connection", .slow)
    func unread() async throws {
        let record = try await run("muddler", mix: "get=49,put=49,append=2", durability: "memory", faults: [])
        #expect(record.allOperations.errors.map(\.name) == [OperationError.disconnected.name])
        #expect(record.verdict.reason?.contains("didn't fit") == true, "\(record.verdicts)")
    }

    @Test("it has only the durabilities that it declares")
    func durabilities() throws {
        func plan(_ durability: String...) throws -> Plan {
            try Plan(
                [try Scenario(flags: [(.systems, ["stranger"]), (.durability, durability)])], catalogue: Self.catalogue)
        }
        #expect(try plan().trials.map(\.durability) == [.synced])
        #expect(throws: ScenarioError.self) { try plan("buffered") }
    }

    @Test("a service's declaration decides which settings a trial takes, whatever its operations are called")
    func settings() throws {
        var trial = try Plan([try Scenario(flags: [(.systems, ["stranger"])])], catalogue: Self.catalogue).trials[0]
        #expect(TrialSetting.valueSize.matters(to: trial) && !TrialSetting.hold.matters(to: trial))
        trial.ignore([.valueSize])
        #expect(!TrialSetting.valueSize.matters(to: trial) && TrialSetting.hold.matters(to: trial))
    }
}
