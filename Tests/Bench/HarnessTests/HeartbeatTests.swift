import Dispatch
import LoopbackRuntime
import Testing

@testable import Harness

@Suite("A trial's heartbeat")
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
        let isLeft = try await onThread {
            let servers = Servers()
            servers.refusesRemoval = isRefused
            let watch = HarmWatch(servers) {}
            servers.beaten.wait()
            watch.stop()
            return watch.leavesHeartbeat
        }
        #expect(isLeft == isRefused)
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
