import KeyValue
import ByteCoding
import ProtocolKit
import Testing

@testable import Consensus

@Suite("Unreplicated")
struct UnreplicatedTests {
    @Test("a write is applied and answered once it is durable, so that no read shows what a crash could take back")
    func durableFirst() {
        var server = Unreplicated<KeyValueStore>(id: NodeID(0))
        var effects = Effects<Unreplicated<KeyValueStore>>()
        let now = Now(monotonic: 1, wall: 1)
        let token = RequestToken(connection: ConnectionID(1), sequence: 0)
        let other = RequestToken(connection: ConnectionID(2), sequence: 0)
        func replies() -> [KeyValueResponse] {
            defer { effects.removeAll() }
            return effects.list.compactMap { if case .reply(let response, _, _) = $0 { response } else { nil } }
        }
        server.step(.start(Recovery(incarnation: 1, seed: 1)), at: now, effects: &effects)
        server.step(.request(KeyValueRequest(.put(key: "k", value: "v")), token), at: now, effects: &effects)
        server.step(.passEnded, at: now, effects: &effects)
        #expect(replies().isEmpty)
        server.step(.request(KeyValueRequest(.get(key: "k")), other), at: now, effects: &effects)
        #expect(replies() == [.absent])
        server.step(.request(KeyValueRequest(.get(key: "k")), token), at: now, effects: &effects)
        server.step(.request(KeyValueRequest(.put(key: "k", value: "w")), token), at: now, effects: &effects)
        #expect(replies().isEmpty, "the read waits for the write that its connection sent before it")
        server.step(.passEnded, at: now, effects: &effects)
        server.step(.persisted(through: effects.lastTicket), at: now, effects: &effects)
        #expect(replies() == [.done, .value("v"), .done])
        server.step(.request(KeyValueRequest(.get(key: "k")), token), at: now, effects: &effects)
        #expect(replies() == [.value("w")])
    }
}

/// Makes an uninhabited type `Equatable`, which the shared message tests need and Swift doesn't synthesise.
protocol WithoutValues: Equatable {}

extension WithoutValues {
    /// True: there are no two values that could differ.
    public static func == (left: Self, right: Self) -> Bool { true }
}

extension NoPeerMessage: WithoutValues {}

/// One server alone, for the tests that all protocols share.
enum UnreplicatedSubject {
    static let subject = Subject(
        UnreplicatedSystem.self, survives: [("unreplicated", [1]), ("unreplicated[snapshot-bytes=4096]", [1])],
        costs: [("unreplicated", [1])], messages: [])
}
