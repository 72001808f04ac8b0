import ByteCoding
import KeyValue
import ProtocolKit
import Replication
import Testing

@testable import Consensus

/// An unreplicated server, stepped by the test, whose wall clock jumps.
private struct Clocked {
    private var server = Unreplicated<KeyValueStore>(id: NodeID(0))
    private var effects = Effects<Unreplicated<KeyValueStore>>()
    private var seconds = UInt64(1)
    private var sequence = UInt64(0)

    init() {
        step(.start(Recovery(incarnation: 1, seed: 1)))
    }

    @discardableResult
    private mutating func step(_ input: Input<Unreplicated<KeyValueStore>>) -> KeyValueResponse? {
        // A wall clock that jumps to and fro by a year.
        let now = Now(monotonic: .seconds(seconds), wall: .seconds(1_700_000_000 + seconds % 2 * 31_536_000))
        effects.removeAll()
        for input in [input, .passEnded] { server.step(input, at: now, effects: &effects) }
        server.step(.persisted(through: effects.lastTicket), at: now, effects: &effects)
        for case .reply(let response, _, _) in effects.list { return response }
        return nil
    }

    mutating func ask(_ command: KeyValueCommand, in session: SessionID = .none) -> KeyValueResponse? {
        sequence += 1
        let stamp = SessionStamp(session: session, sequence: sequence, acknowledgedBelow: sequence)
        return ask(session == .none ? KeyValueRequest(command) : KeyValueRequest(command).stamped(stamp))
    }

    mutating func ask(_ request: KeyValueRequest) -> KeyValueResponse? {
        step(.request(request, RequestToken(connection: ConnectionID(1), sequence: sequence)))
    }

    /// Lets time pass, with a command of another client in each interval, or without any.
    mutating func wait(seconds count: UInt64, isBusy: Bool) {
        for _ in 0..<count / 5 {
            if isBusy { _ = ask(.put(key: "other", value: "x")) }
            seconds += 5
            step(.timer(UnreplicatedTimer.tick))
        }
    }
}

@Suite("A session's age")
struct SessionAgeTests {
    private let increment = KeyValueCommand.increment(key: "n", by: 1)

    private func opened() throws -> (server: Clocked, session: SessionID) {
        var server = Clocked()
        let response = KeyValueRequest.openSession.flatMap { server.ask($0) }
        let session = response.flatMap { KeyValueRequest.session(openedBy: $0) }
        return (server, try #require(session))
    }

    @Test("a session's age doesn't follow the wall clock: no session ends with the first tick")
    func firstTick() throws {
        var (server, session) = try opened()
        server.wait(seconds: 5, isBusy: true)
        #expect(server.ask(increment, in: session) == .integer(1))
        server.wait(seconds: 50, isBusy: true)
        #expect(server.ask(increment, in: session) == .integer(2))
    }

    @Test("a session's age doesn't grow while no commands come")
    func idle() throws {
        var (server, session) = try opened()
        server.wait(seconds: 86_400, isBusy: false)
        _ = server.ask(.put(key: "other", value: "x"))
        server.wait(seconds: 10, isBusy: true)
        #expect(server.ask(increment, in: session) == .integer(1))
    }

    @Test("a session's age grows while others send commands: a silent session ends after a minute")
    func silent() throws {
        var (server, session) = try opened()
        server.wait(seconds: 70, isBusy: true)
        #expect(server.ask(increment, in: session) == .refused(.sessionExpired))
    }

    @Test("a session's age is counted once if several nodes propose")
    func shared() {
        var (one, other) = (SharedTick(), SharedTick())
        func now(_ seconds: UInt64) -> Now { Now(monotonic: .seconds(seconds), wall: 0) }
        #expect(one.next(after: 0, at: now(100)) == 0)
        #expect(other.next(after: 0, at: now(900)) == 0, "its clock began elsewhere")
        #expect(one.next(after: 0, at: now(104)) == 0)
        #expect(one.next(after: 0, at: now(105)) == 5_000)
        #expect(other.next(after: 0, at: now(905)) == 5_000)
        #expect(other.next(after: 5_000, at: now(906)) == 5_000)
        #expect(other.next(after: 5_000, at: now(911)) == 10_000)
    }
}
