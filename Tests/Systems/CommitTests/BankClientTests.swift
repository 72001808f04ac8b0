import ProtocolKit
import Testing

@testable import Banking
@testable import Commit

@Suite("Bank client")
struct BankClientTests {
    @Test("a transaction that needs an unavailable participant fails after a pause")
    func absentParticipant() throws {
        typealias Client = BankClient<TwoPhaseCommit>
        var client = Client(members: [NodeID(0)], preferred: NodeID(0), timeoutNanoseconds: .seconds(1))
        var effects = ClientEffects<Client>()
        func step(_ input: ClientInput<Client>) {
            effects.removeAll()
            client.step(input, at: Now(monotonic: 0, wall: 0), effects: &effects)
        }
        step(.invoke(OperationID(1), .audit))
        guard case .request(let request, let id, _)? = effects.list.last else {
            Issue.record("nothing was asked")
            return
        }
        #expect(request == .bank(BankRequest(.audit)))
        step(.response(.result(.aborted(.unavailable)), to: id, from: NodeID(0)))
        guard case .setTimer(let timer, _)? = effects.list.first, effects.list.count == 1 else {
            Issue.record("the user gets the answer at once")
            return
        }
        step(.timer(timer))
        guard case .complete(OperationID(1), .failed(.unreachable))? = effects.list.first else {
            Issue.record("the operation goes on")
            return
        }
    }

    @Test(
        "a client leaves a connection on which an operation times out, if the connection is silent",
        arguments: [false, true])
    func blocked(isSilent: Bool) throws {
        typealias Client = BankClient<Saga>
        var client = Client(members: [NodeID(0)], preferred: NodeID(0), timeoutNanoseconds: .milliseconds(300))
        var effects = ClientEffects<Client>()
        func step(_ input: ClientInput<Client>, at milliseconds: UInt64) {
            effects.removeAll()
            client.step(input, at: Now(monotonic: .milliseconds(milliseconds), wall: 0), effects: &effects)
        }
        step(.invoke(OperationID(1), .audit), at: 1_000)
        step(.invoke(OperationID(2), .audit), at: 1_100)
        if !isSilent { step(.response(.pending, to: RequestID(99), from: NodeID(0)), at: 1_290) }
        step(.timer(TimerID(1)), at: 1_300)
        #expect(effects.disconnections == (isSilent ? [NodeID(0)] : []))
        let errors = effects.list.compactMap { effect -> OperationError? in
            if case .complete(_, .indeterminate(let error)) = effect { error } else { nil }
        }
        #expect(errors == (isSilent ? [.timedOut, .disconnected] : [.timedOut]))
    }

    @Test("a client that has lost the answer to a transfer asks for the outcome until there is one")
    func lostAnswer() throws {
        typealias Client = BankClient<TwoPhaseCommit>
        var client = Client(
            members: [NodeID(0)], preferred: NodeID(0), timeoutNanoseconds: .seconds(1),
            question: CommitRequest.outcome)
        var effects = ClientEffects<Client>()
        func step(_ input: ClientInput<Client>) -> (request: CommitRequest, id: RequestID)? {
            effects.removeAll()
            client.step(input, at: Now(monotonic: 0, wall: 0), effects: &effects)
            return effects.list.lazy.compactMap { effect in
                if case .request(let request, let id, _) = effect { (request, id) } else { nil }
            }.first
        }
        let transfer = BankOperation.transfer(id: 9, from: 4, to: 5, amount: 1)
        let first = step(.invoke(OperationID(1), transfer))
        #expect(first?.request == .bank(BankRequest(transfer)))
        _ = step(.disconnected(NodeID(0)))
        let asked = step(.timer(.retry))
        #expect(asked?.request == .outcome(transfer: 9, payer: 4))
        _ = step(.unreachable(NodeID(0)))
        let again = try #require(step(.timer(.retry)))
        #expect(again.request == .outcome(transfer: 9, payer: 4))
        _ = step(.response(.pending, to: again.id, from: NodeID(0)))
        let last = try #require(step(.timer(.retry)))
        #expect(last.request == .outcome(transfer: 9, payer: 4))
        _ = step(.response(.result(.committed), to: last.id, from: NodeID(0)))
        guard case .complete(OperationID(1), .answered(.committed))? = effects.list.first else {
            Issue.record("the operation goes on")
            return
        }
    }
}
