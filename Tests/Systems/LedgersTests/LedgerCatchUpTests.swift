import ByteCoding
import Testing
import Tier

@testable import Ledgers

@Suite("A Byzantine replica that is behind")
struct LedgerCatchUpTests {
    /// A ledger whose replica 3 has missed all writes.
    private func lagging(_ rules: SteppedLedger.Rules, writes: Int = 24, bytes: Int = 70_000) throws -> SteppedLedger {
        let ledger = try SteppedLedger(rules)
        ledger.down = [3]
        for _ in 0..<writes {
            ledger.write(bytes: bytes)
            ledger.wait(milliseconds: 50)
        }
        ledger.down = []
        return ledger
    }

    @Test("a replica fetches the blocks that it has missed", arguments: SteppedLedger.Rules.allCases)
    func byBlocks(rules: SteppedLedger.Rules) throws {
        let ledger = try lagging(rules, writes: 2, bytes: 1)
        ledger.transit = { body, _ in if case .blocks = body { nil } else { body } }
        ledger.wait(milliseconds: 200)
        #expect(ledger.executed(at: 3) == 0)
        ledger.transit = { body, _ in if case .chunk = body { nil } else { body } }
        ledger.wait(milliseconds: 200)
        #expect(ledger.executed(at: 3) == 2)
    }

    @Test(
        "a checkpoint of several chunks is installed, but not with a forged chunk", .slow,
        arguments: SteppedLedger.Rules.allCases)
    func byCheckpoint(rules: SteppedLedger.Rules) throws {
        let ledger = try lagging(rules)
        let chunks = try #require(ledger[0].checkpoints.stable).chunks
        try #require(chunks.count > 3)
        // The changed byte is in a value, so only the digest shows the forgery.
        var forged = chunks[3].array
        forged[1_000] = 2
        ledger.transit = { body, _ in if case .chunk(chunks[3]) = body { .chunk(Bytes(forged)) } else { body } }
        ledger.wait(milliseconds: 200)
        #expect(ledger.nodes[3].catchUp.checkpoint?.chunks.count == 3)
        #expect(ledger.executed(at: 3) == 0)
        ledger.transit = { body, _ in body }
        ledger.wait(milliseconds: 200)
        #expect(ledger.executed(at: 3) == 24)
        #expect(ledger[3].state.store.digest == ledger[0].state.store.digest)
    }

    @Test("a checkpoint is fetched only if a quorum has signed its list of chunks")
    func manifest() throws {
        let ledger = try lagging(.pbft, writes: 4, bytes: 5_000)
        let genuine = try #require(ledger[0].checkpoints.stable).manifest
        var (reordered, unsigned) = (genuine, genuine)
        reordered.chunks.reverse()
        unsigned.certificate = Certificate(
            statement: genuine.certificate.statement, signatures: Array(genuine.certificate.signatures.prefix(2)))
        for forged in [reordered, unsigned] { ledger.deliver(.checkpoint(forged), from: 0, to: 3) }
        #expect(ledger.nodes[3].catchUp.checkpoint == nil)
        #expect(ledger.executed(at: 3) == 0)
        ledger.deliver(.checkpoint(genuine), from: 0, to: 3)
        #expect(ledger.executed(at: 3) == 4)
    }
}
