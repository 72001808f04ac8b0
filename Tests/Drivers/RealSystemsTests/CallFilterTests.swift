import CSeccomp
import Deployments
import Foundation
import Testing
import Tier

@testable import RealSystems

@Suite(
    "The filter of a member's calls", .needs("python3"), .enabled(if: CallFilter.obstacle == nil), .takingTurns,
    .timeLimit(.minutes(2)))
struct CallFilterTests {
    private final class Holder: CallWatcher {
        let watchedCalls = CSECCOMP_SOCKETS
        let held = Guarded<HeldCall?>(nil)

        func take(_ call: HeldCall) -> Bool {
            guard call.facts.kind == CSECCOMP_BIND else { return false }
            held.set(call)
            return true
        }
    }

    @Test("a listener is given up only when its processes have ended, and a call is answered only once")
    func end() async throws {
        let holder = Holder()
        let filter = try #require(try CallFilter([holder], loop: nil))
        defer { filter.stop() }
        let command = #"python3 -c 'import socket; socket.socket().bind(("127.0.0.1", 0))'"#
        let program = try filter.start(0) { try ProcessGroup(command, in: "/", output: "/dev/null", environment: [:]) }
        while holder.held.value == nil { try await Task.sleep(for: .milliseconds(5)) }
        let call = try #require(holder.held.value)

        #expect(!CallFilter.hasNoProcesses(call.listener))
        #expect(call.release())
        while !program.isEmpty { try await Task.sleep(for: .milliseconds(5)) }
        #expect(program.status == 0)
        #expect(!call.release())
        while !CallFilter.hasNoProcesses(call.listener) { try await Task.sleep(for: .milliseconds(5)) }
    }
}
