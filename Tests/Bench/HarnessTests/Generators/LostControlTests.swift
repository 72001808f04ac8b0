import Foundation
import LoopbackRuntime
import ProtocolKit
import Testing
import Tier

@testable import Deployments
@testable import Harness
@testable import RankJobs
@testable import Ranks

@Suite("A trial notices that it can't watch or strike its processes", .takingTurns)
struct LostControlTests {
    /// A node's rank, which starts the node and then fails to do anything else.
    private final class BrokenRank: RankService {
        func answer(_ message: RankMessage) throws -> RankMessage {
            guard case .start = try message.value() as RankNode.Command else { throw RankError("out of order") }
            let address = try SocketAddress(parsing: "127.0.0.1:1")
            let member = MemberAddress(id: NodeID(0), peer: address, client: address)
            return RankMessage(RankNode.Started(addresses: .init(member), process: 1))
        }

        func close() {}
    }

    private static func errors(of faults: [Fault]) throws -> [String] {
        let exchange = RankExchange(RankLink(socket: -1, rank: 0, size: 1)) { _, _ in BrokenRank() }
        let (service, opened) = exchange.open(.empty, on: 0)
        _ = try opened.wait()
        let node = try RemoteNode(0, service, RankNodes.Latest(), former: nil, earlierStarts: 0)
        var launch = ProcessCluster.Launch(executable: "") { _, _, _ in [] }
        launch.elsewhere = { _, _, _ in node }
        let cluster = try ProcessCluster(count: 1, launch: launch)
        return faults.map { fault in "\(Result { try cluster.apply(fault) })" }
    }

    @Test("a pause or a kill that a rank doesn't confirm is an error")
    func remoteFaults() async throws {
        let errors = try await withCheckedThrowingContinuation { continuation in
            Thread.detachNewThread {
                continuation.resume(with: Result { try Self.errors(of: [.pause(NodeID(0)), .kill(NodeID(0))]) })
            }
        }
        #expect(errors.map { $0.contains("out of order") } == [true, true], "\(errors)")
    }

    @Test("generators don't start without their watch for standstills")
    func standstillWatch() throws {
        let loop = try EventLoop(label: "test")
        defer { loop.queue.sync { loop.stop() } }
        let error = #expect(throws: DeploymentError.self) {
            _ = try ProcessWatch([loop], isRank: false) { throw RankError("no thread") }
        }
        #expect(error?.description.contains("can't start: no thread") == true)
    }
}
