import Consensus
import ProtocolKit
import RESP
import Testing
import Tier

@testable import LoopbackRuntime

/// Redis clients assume that the commands of a connection take effect in the order in which they were sent.
@Suite("Pipelined commands on sockets", .takingTurns, .timeLimit(.minutes(20)))
struct PipelineTests {
    @Test(
        "a read sees the writes that its connection sent before it, and none that it sent later", .slow,
        arguments: Tier.sample(5, of: ReadModes.all), [Durability.memory, .synced])
    private func order(mode: ReadModes.Mode, durability: Durability) async throws {
        #expect(try await onThread { try mode.wrongAnswers(durability) } == [])
    }
}

/// Every system of the catalogue, in each of its ways to read and to answer writes.
private struct ReadModes: SystemRegistry {
    struct Mode: Sendable, CustomTestStringConvertible {
        let variant: Variant
        let wrongAnswers: @Sendable (Durability) throws -> [String]
        var testDescription: String { variant.description }
    }

    private var modes: [Mode] = []

    static var all: [Mode] {
        var registry = ReadModes()
        registerConsensus(&registry)
        return registry.modes
    }

    mutating func add<System: ClusterSystem>(_ system: System.Type) {
        var choices = [VariantOptions()]
        for option in System.descriptor.options where option.name == "reads" || option.name == "mode" {
            guard case .choice(let words) = option.kind else { continue }
            choices += words.filter { $0 != option.defaultValue }.map { VariantOptions([(option.name, $0)]) }
        }
        for options in choices {
            let variant = Variant(system: System.descriptor.name, options: options)
            modes.append(Mode(variant: variant) { try Self.wrongAnswers(of: system, options, $0) })
        }
    }

    /// Sends pipelines to every node, until a node has served them all.
    private static func wrongAnswers<System: ClusterSystem>(
        of system: System.Type, _ options: VariantOptions, _ durability: Durability
    ) throws -> [String] {
        let folder = TemporaryFolder()
        let members = (0..<UInt32(System.descriptor.defaultNodes)).map { NodeID($0) }
        let cluster = try SharedCluster(
            try System(options: options, mutation: nil),
            configuration: NodeConfiguration(id: members[0], members: members, cluster: 12, durability: durability),
            dataFolder: durability == .memory ? nil : folder.path)
        defer { cluster.stop() }
        var attempts = 0
        var wrong: [String] = []
        let isServed = try becomesTrue {
            _ = try cluster.waitUntilReady()
            attempts += 1
            let served = try cluster.addresses.compactMap { member in
                try wrongAnswers(of: RawClient(member.client), keys: "\(member.id)-\(attempts)")
            }
            wrong = served.flatMap(\.self)
            return !served.isEmpty
        }
        return isServed ? wrong : ["no node has served all pipelines"]
    }

    /// The answers of a node that contradict the order of the commands; nil if it refuses some.
    private static func wrongAnswers(of client: RawClient, keys: String) throws -> [String]? {
        let expected: [RESPValue] = [.null, .ok, .bulk("1"), .bulk("1"), .ok, .bulk("2")]
        var wrong: [String] = []
        for round in 0..<100 {
            // Two keys, so that the commands for the second come while writes of the first are in flight.
            let pair = ["\(keys)-\(round)-a", "\(keys)-\(round)-b"]
            for key in pair {
                client.send("GET \(key)\r\nSET \(key) 1\r\nGET \(key)\r\nGET \(key)\r\nSET \(key) 2\r\nGET \(key)\r\n")
            }
            for key in pair {
                var answers: [RESPValue] = []
                for _ in expected {
                    guard let answer = try client.answer() else { return nil }
                    if case .error = answer { return nil }
                    answers.append(answer)
                }
                if answers != expected { wrong.append("\(key): \(answers)") }
            }
        }
        return wrong
    }
}
