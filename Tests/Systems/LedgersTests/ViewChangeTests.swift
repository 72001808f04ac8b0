import Testing
import Tier

@testable import Ledgers

@Suite("View changes of PBFT and HotStuff")
struct ViewChangeTests {
    /// Lets only the leader decide a block before it dies. Returns whether the next view decides the same block.
    private func keepsBlock(_ ledger: SteppedLedger) throws -> Bool {
        ledger.transit = { body, receiver in
            switch body {
            case .vote(let vote) where vote.statement.kind == .commit && receiver != 0: nil
            case .proposal(let block, _) where block.height == 4: nil
            default: body
            }
        }
        ledger.write()
        let decided = try #require(ledger[0].chain.first)
        #expect(ledger.executed(at: 1) == 0)
        ledger.down = [0]
        ledger.write()
        ledger.transit = { [unowned ledger] body, receiver in
            if case .vote = body, ledger[receiver].view == 0 { nil } else { body }
        }
        ledger.wait(milliseconds: 600)
        #expect(ledger[2].view == 1)
        #expect(ledger.executed(at: 2) == 2)
        return ledger[2].chain.first?.block.digest == decided.block.digest
    }

    @Test("a block that only the dead leader has decided survives", arguments: SteppedLedger.Rules.allCases)
    func prepared(rules: SteppedLedger.Rules) throws { #expect(try keepsBlock(SteppedLedger(rules))) }

    @Test("a large transaction that waits is repeated rarely", .slow, arguments: SteppedLedger.Rules.allCases)
    func repeats(rules: SteppedLedger.Rules) throws {
        func repeats(ofBytes bytes: Int) throws -> Int {
            let ledger = try SteppedLedger(rules)
            var count = 0
            ledger.transit = { body, _ in
                if case .transactions = body { count += 1 }
                return nil
            }
            ledger.write(bytes: bytes)
            ledger.wait(milliseconds: 1_000)
            return count
        }
        let (small, large) = (try repeats(ofBytes: 1), try repeats(ofBytes: 2 << 20))
        #expect(large > 0 && large < small / 5)
    }

    @Test("PBFT loses a decided block if a new view ignores prepared certificates")
    func forgotten() throws { #expect(try !keepsBlock(SteppedLedger(.pbft, mutation: "forget-prepared"))) }

    @Test(
        "a silent leader and then a dead one take two view changes, the second with twice the timeout",
        arguments: SteppedLedger.Rules.allCases)
    func twoInARow(rules: SteppedLedger.Rules) throws {
        let ledger = try SteppedLedger(rules, replicas: 7, silent: 1)
        ledger.down = [1]
        ledger.write()
        ledger.wait(milliseconds: 900)
        #expect(ledger[3].view == 1)
        #expect(ledger.executed(at: 3) == 0)
        ledger.wait(milliseconds: 200)
        #expect(ledger[3].view == 2)
        #expect(ledger.executed(at: 3) == 1)
    }

    @Test("a replica follows f + 1 others into a view, but not f", arguments: SteppedLedger.Rules.allCases)
    func wishes(rules: SteppedLedger.Rules) throws {
        let ledger = try SteppedLedger(rules)
        ledger.deliver(.status(wish: 5, height: 0, nil), from: 0, to: 3)
        #expect(ledger[3].pacemaker.wish == 0)
        ledger.deliver(.status(wish: 1, height: 0, nil), from: 1, to: 3)
        #expect(ledger[3].view == 1)
    }

    @Test("a new leader proposes only after a quorum has reported", arguments: SteppedLedger.Rules.allCases)
    func reports(rules: SteppedLedger.Rules) throws {
        let ledger = try SteppedLedger(rules)
        ledger.down = [0]
        ledger.transit = { body, _ in
            switch body {
            case .viewChange, .highest: nil
            default: body
            }
        }
        ledger.write()
        ledger.wait(milliseconds: 500)
        #expect(ledger[1].isLeader)
        #expect(ledger[1].blocks.isEmpty)
        ledger.transit = { body, _ in body }
        ledger.wait(milliseconds: 150)
        #expect(ledger.executed(at: 1) == 1)
    }
}
