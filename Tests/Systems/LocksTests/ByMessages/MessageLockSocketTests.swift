import Foundation
import LoopbackRuntime
import ProtocolKit
import RESP
import Testing

@testable import Locks

/// The same nodes as in the simulator, on sockets.
@Suite("Message-passing locks on sockets", .timeLimit(.minutes(20)))
struct MessageLockSocketTests {
    /// A cluster that is started for one test.
    struct Subject: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let start: @Sendable () throws -> SharedCluster

        init<System: MessageLockSystem>(_ system: System.Type, nodes: Int) {
            testDescription = "\(System.descriptor.name) on \(nodes) nodes"
            start = {
                let members = (0..<UInt32(nodes)).map { NodeID($0) }
                return try SharedCluster(
                    try System(options: VariantOptions(), mutation: nil),
                    configuration: NodeConfiguration(id: members[0], members: members, cluster: 3, durability: .memory),
                    dataFolder: nil)
            }
        }
    }

    static let subjects = [
        Subject(LamportSystem.self, nodes: 3), Subject(RicartAgrawalaSystem.self, nodes: 3),
        Subject(MaekawaSystem.self, nodes: 4), Subject(TokenRingSystem.self, nodes: 3),
        Subject(SuzukiKasamiSystem.self, nodes: 3), Subject(RaymondSystem.self, nodes: 3),
    ]

    @Test("a lock passes between nodes with increasing tokens, even across a cluster restart", arguments: subjects)
    func passesOn(subject: Subject) async throws {
        // The waiting is done on a thread of its own, not in the tests' pool.
        let tokens = try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread { continuation.resume(with: Result { try Self.tokens(subject) }) }
        }
        #expect(tokens.count >= 12)
        #expect(zip(tokens, tokens.dropFirst()).allSatisfy { former, next in former < next }, "\(tokens)")
    }

    /// The tokens of clients at all nodes, each of which takes the lock after the one before has given it back.
    private static func tokens(_ subject: Subject) throws -> [Int64] {
        let cluster = try subject.start()
        defer { cluster.stop() }
        var tokens: [Int64] = []
        for start in 1...2 {
            _ = try cluster.waitUntilReady()
            for member in cluster.addresses + cluster.addresses {
                let connection = try ControlConnection(to: member.client)
                let answer = try connection.ask(["LOCK", "door", "someone", "60000"], timeoutNanoseconds: .seconds(60))
                guard case .array(let parts) = answer, case .integer(let token)? = parts.first else {
                    Issue.record("node \(member.id) answered \(answer)")
                    return tokens
                }
                tokens.append(token)
                #expect(try connection.ask(["UNLOCK", "door", "someone", "\(token)"]) == .integer(1))
            }
            guard start == 1 else { break }
            for node in cluster.addresses.indices { try cluster.kill(node) }
            for node in cluster.addresses.indices { try cluster.restart(node) }
        }
        return tokens
    }
}
