import ProtocolKit
import Testing

@testable import KeyValue

@Suite("A client's effects")
struct ClientEffectsTests {
    private func timers(_ effects: ClientEffects<LeanClient>) -> [UInt32] {
        effects.list.compactMap { if case .cancelTimer(let timer) = $0 { timer.rawValue } else { nil } }
    }

    @Test("keep their order if a runtime holds the first apart and the client uses the list", arguments: 0..<3)
    func order(throughList: UInt32) {
        var effects = ClientEffects<LeanClient>()
        effects.keepsNextApart = true
        for number: UInt32 in 0..<3 {
            if number == throughList {
                effects.list.append(.cancelTimer(TimerID(number)))
            } else {
                effects.cancelTimer(TimerID(number))
            }
            #expect(timers(effects) == Array(0...number))
        }
        effects.removeAll()
        #expect(effects.list.isEmpty)
    }
}
