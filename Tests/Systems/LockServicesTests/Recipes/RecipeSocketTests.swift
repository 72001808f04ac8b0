import Dispatch
import Foundation
import Locks
import LoopbackRuntime
import ProtocolKit
import Testing
import Tier

@testable import LockServices

/// The same nodes and clients as in the simulator, on sockets.
@Suite("Lock recipes on sockets", .takingTurns, .timeLimit(.minutes(20)))
struct RecipeSocketTests {
    @Test(
        "a lock passes between clients with increasing tokens, even while the former leader is down")
    func passesOn() async throws {
        func check<System: RecipeSystem>(_ system: System.Type) async throws {
            // The waiting is done on a thread of its own, not in the tests' pool.
            let (tokens, overlaps) = try await withCheckedThrowingContinuation { continuation in
                Thread.detachNewThread { continuation.resume(with: Result { try Self.run(system) }) }
            }
            #expect(tokens.count >= 90 && overlaps == 0)
            #expect(zip(tokens, tokens.dropFirst()).allSatisfy { former, next in former < next }, "\(tokens)")
        }
        for system in recipeSystems { try await check(system) }
    }

    /// The tokens in the order of the grants, and how often two clients had the lock.
    private static func run<System: RecipeSystem>(_ system: System.Type) throws -> (tokens: [UInt64], overlaps: Int) {
        let members = (0..<UInt32(3)).map { NodeID($0) }
        let system = try System(options: VariantOptions(), mutation: nil)
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("coordbench-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let cluster = try SharedCluster(
            system,
            configuration: NodeConfiguration(id: members[0], members: members, cluster: 7, durability: .buffered),
            dataFolder: folder.path)
        defer { cluster.stop() }
        let leader = try cluster.waitUntilReady()
        let loop = try EventLoop(label: "test.recipes")
        let users = LockUsers<System>(loop, cluster.addresses.map(\.client))
        loop.perform { users.start(system, members, count: 4) }
        users.wait(forGrants: 30)
        try cluster.kill(Int(leader.rawValue))
        users.wait(forGrants: 30)
        try cluster.restart(Int(leader.rawValue))
        users.wait(forGrants: 30)
        return loop.queue.sync {
            users.host.stop()
            loop.stop()
            return (users.tokens, users.overlaps)
        }
    }
}

/// Clients that take one lock by turns, each as soon as it can.
private final class LockUsers<System: RecipeSystem>: @unchecked Sendable {  // confined to the loop
    let host: ClientHost<System.Client>
    private(set) var tokens: [UInt64] = []
    private(set) var overlaps = 0
    private let loop: EventLoop
    private let grants = DispatchSemaphore(value: 0)
    private var holder: Int?
    private var operationCount = UInt64(0)

    init(_ loop: EventLoop, _ addresses: [SocketAddress]) {
        self.loop = loop
        host = ClientHost(loop: loop, addresses: addresses)
    }

    func start(_ system: System, _ members: [NodeID], count: Int) {
        host.activate()
        host.onComplete = { [unowned self] client, _, completion, _ in
            // After the client's step.
            loop.perform { [self] in goOn(client, completion) }
        }
        for number in 0..<count {
            let client = host.add(
                system.makeClient(
                    number: number, members: members, preferred: members[number % members.count],
                    timeoutNanoseconds: .seconds(20)),
                seed: UInt64(number))
            acquire(client)
        }
    }

    /// Blocks the calling thread until `count` more grants have happened.
    func wait(forGrants count: Int) {
        for _ in 0..<count { grants.wait() }
    }

    private func goOn(_ client: Int, _ completion: Completion<LockResult>) {
        guard case .answered(.granted(let grant)) = completion else {
            return acquire(client)
        }
        if holder != nil { overlaps += 1 }
        holder = client
        tokens.append(grant.token)
        grants.signal()
        // Release later, so that a wrong grant to another client would overlap with this hold.
        loop.perform { [self] in
            holder = nil
            invoke(client, .release(lock: 1, owner: UInt32(client), token: grant.token))
        }
    }

    private func acquire(_ client: Int) {
        invoke(client, .acquire(lock: 1, owner: UInt32(client), leaseMilliseconds: 5_000))
    }

    private func invoke(_ client: Int, _ operation: LockOperation) {
        operationCount += 1
        host.invoke(client, OperationID(operationCount), operation, at: DispatchTime.now().uptimeNanoseconds)
    }
}
