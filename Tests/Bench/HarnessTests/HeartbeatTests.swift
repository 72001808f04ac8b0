import Dispatch
import LoopbackRuntime
import Testing
import Tier

@testable import Deployments
@testable import Harness
@testable import RESPServers

@Suite("A trial's heartbeat", .takingTurns)
struct HeartbeatTests {
    private final class Servers: SharedDeployment, @unchecked Sendable {
        let addresses: [SocketAddress] = []
        var hasHeartbeat = false
        var isReachable = true
        var refusesRemoval = false
        let beaten = DispatchSemaphore(value: 0)

        func danger() -> String? { nil }
        func beat(_ number: Int) throws {
            guard isReachable else { throw DeploymentError("unreachable") }
            hasHeartbeat = true
            beaten.signal()
        }
        func lacksHeartbeat() -> Bool { !hasHeartbeat }
        func removeHeartbeat() throws { if refusesRemoval { throw DeploymentError("refused") } }
        func finishRemoval() {}
    }

    private let second: UInt64 = 1_000_000_000

    @Test("after a long gap, it counts as removed only if it is gone", arguments: [false, true])
    func gap(isGone: Bool) {
        var (heartbeat, servers) = (Heartbeat(at: 0), Servers())
        heartbeat.beat(on: servers, at: second)
        servers.hasHeartbeat = !isGone
        heartbeat.beat(on: servers, at: 9 * second)
        #expect(heartbeat.wasRemoved == isGone)
    }

    @Test("one that can't be deleted is reported", arguments: [false, true])
    func left(isRefused: Bool) async throws {
        let cause = try await onThread {
            let servers = Servers()
            servers.refusesRemoval = isRefused
            let watch = HarmWatch(servers) {}
            servers.beaten.wait()
            watch.stop()
            return watch.whyHeartbeatIsLeft
        }
        #expect(cause == (isRefused ? "refused" : nil))
    }

    @Test("a failed deletion counts on a server that may have taken a beat, and on no other")
    func holders() throws {
        typealias Write = Result<Void, RedisLine.WriteFailure>
        var holders = HeartbeatHolders()
        let beats: [Write] = [.failure(.unsent), .success(()), .failure(.refused), .failure(.unanswered)]
        try holders.note(beats) { $0 == .unanswered }
        let keepers = beats.indices.compactMap { failing in
            holders.keeper(after: beats.indices.map { $0 == failing ? Write.failure(.refused) : .success(()) })?.place
        }
        #expect(keepers == [1, 3])
        #expect(throws: RedisLine.WriteFailure.unanswered) {
            try holders.note([Write.failure(.unanswered)]) { $0 == .unanswered }
        }
        #expect(holders.keeper(after: [Write](repeating: .failure(.refused), count: 4))?.place == 0)
    }

    @Test("a trial that was suspended before its first beat may have been swept")
    func suspendedEarly() {
        var heartbeat = Heartbeat(at: 0)
        heartbeat.look(at: Servers(), at: 9 * second)
        #expect(heartbeat.wasRemoved)
    }

    @Test("servers that refuse every beat get no excuse, but those that take the first one late do")
    func refused() {
        var (heartbeat, servers) = (Heartbeat(at: 0), Servers())
        servers.isReachable = false
        for time: UInt64 in 1...9 { heartbeat.beat(on: servers, at: time * second) }
        #expect(!heartbeat.wasRemoved)
        servers.isReachable = true
        heartbeat.beat(on: servers, at: 10 * second)
        #expect(heartbeat.wasRemoved)
    }
}
