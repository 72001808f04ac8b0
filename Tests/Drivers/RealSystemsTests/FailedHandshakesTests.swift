import Testing

@testable import RealSystems

@Suite("Clients take turns at a server that turns them away")
struct FailedHandshakesTests {
    private let failure = Failure.notDone(.unreachable, "starting up")

    @Test("one attempt follows each rest, until one succeeds")
    func turns() {
        var handshakes = FailedHandshakes()
        handshakes.note(failure, of: 0, from: 0, to: 10)
        let attempts = [11, 49, 50, 51, 89, 90].map { handshakes.failure(of: 0, at: $0) == nil }
        #expect(attempts == [false, false, true, false, false, true])
        #expect(handshakes.failure(of: 1, at: 91) == nil)
        handshakes.noteSuccess(of: 0)
        #expect(handshakes.failure(of: 0, at: 91) == nil)
    }

    @Test("a rest adds at most 100 ms to an outage")
    func bound() {
        var handshakes = FailedHandshakes()
        handshakes.note(failure, of: 0, from: 0, to: 900_000_000)
        #expect(handshakes.failure(of: 0, at: 999_999_999)?.text == "starting up")
        #expect(handshakes.failure(of: 0, at: 1_000_000_000) == nil)
    }
}
