import Testing
import Verification
import Workload

@Suite("The holds and transfers of a counter-example are a violation by themselves")
struct ShownHoldsAndTransfersTests {
    @Test(
        "the shown holds break the same claim",
        arguments: [[], [.fencing], [.fencing, .losableHolds], [.fifo]] as [MutualExclusionChecker.Claims])
    func holds(claims: MutualExclusionChecker.Claims) throws {
        var violations = 0
        for seed in 0..<500 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            let holds = (1...5 as ClosedRange<UInt64>).map { number in
                let place = random.chance(0.2) ? random.below(6 as UInt64) : number
                return LockHold(
                    lock: 0, client: UInt16(number), requestedNanoseconds: 20 * number - random.below(20 as UInt64),
                    grantedNanoseconds: 20 * number, releasedNanoseconds: 20 * number + random.below(23 as UInt64),
                    ending: random.chance(0.2) ? .lost : .released, fencingToken: claims.contains(.fencing) ? place : 0,
                    arrival: UInt32(place + 1), isShared: random.chance(0.5))
            }
            guard let example = MutualExclusionChecker.check(holds, claims: claims).verdict.counterexample else {
                continue
            }
            let shown = holds.filter { hold in example.events.contains { $0.actor == "client \(hold.client)" } }
            let again = MutualExclusionChecker.check(shown, claims: claims).verdict.counterexample
            try #require(again?.events == example.events, "seed \(seed): \(example.text)")
            try #require(example.events.count { $0.isOffender == true } == 1, "seed \(seed)")
            violations += 1
        }
        #expect(violations > 50)
    }

    @Test("the two writes that a fenced resource shows are a violation")
    func fencedWrites() throws {
        var violations = 0
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            let writes = (0..<6).map {
                FencedWrite(
                    lock: UInt16(random.below(2)), client: $0, token: random.below(5 as UInt64),
                    wasAccepted: random.chance(0.7))
            }
            let found = FencedResourceChecker.check(writes)
            guard found.verdict.isViolated else { continue }
            try #require(FencedResourceChecker.check(found.witnesses.map { writes[$0] }).verdict == found.verdict)
            violations += 1
        }
        #expect(violations > 50)
    }

    @Test("a bank's shown transfers, audits and log entries break the same rule")
    func bank() throws {
        var rules: Set<String> = []
        for seed in 0..<500 as Range<UInt64> {
            let history = Self.bank(seed: seed)
            guard let example = AtomicityChecker.check(history).counterexample else { continue }
            let events = example.events.map(\.asOffender)
            let named = example.summary.firstMatch(of: /transaction (\d+)/).flatMap { UInt64($0.1) }
            var shown = history
            shown.audits.removeAll { !events.contains($0.event.asOffender) }
            shown.transfers.removeAll { !events.contains($0.event.asOffender) && $0.transaction != named }
            shown.participantLogs = history.participantLogs.enumerated().map { participant, log in
                log.filter {
                    $0.transaction == named && example.notes.contains("  participant \(participant): \($0.step)")
                }
            }
            if named == nil { (shown.participantLogs, shown.homes) = ([], []) }
            try #require(AtomicityChecker.check(shown).counterexample == example, "seed \(seed): \(example.text)")
            try #require(example.events.count { $0.isOffender == true } == min(1, events.count), "seed \(seed)")
            rules.insert(example.summary.filter(\.isLetter))
        }
        #expect(rules.count >= 6)
    }

    /// Three transfers with an audit during each. Some answers and log entries are wrong.
    private static func bank(seed: UInt64) -> BankHistory {
        var random = SeededGenerator(seed: seed)
        var history = BankHistory(
            initialBalances: [50, 50], finalBalances: nil, transfers: [], participantLogs: [[], []], homes: [0, 1],
            logsHoldVotes: true)
        for number in 1...3 as ClosedRange<UInt64> {
            let (start, end) = (10 * number, 10 * number + 5)
            history.transfers.append(
                TransferRecord(
                    transaction: number, from: 0, to: 1, amount: 1, outcome: random.chance(0.1) ? .aborted : .committed,
                    client: 0, invokedNanoseconds: start, returnedNanoseconds: end))
            history.audits.append(
                AuditRecord(total: random.chance(0.2) ? 99 : 100, invokedNanoseconds: start, returnedNanoseconds: end))
            for participant in 0..<2 where random.chance(0.9) {
                let steps: [ParticipantEntry.Step] = [
                    random.chance(0.05) ? .votedNo : .votedYes, random.chance(0.05) ? .aborted : .committed,
                ]
                history.participantLogs[participant] += steps.map { ParticipantEntry(transaction: number, step: $0) }
            }
        }
        return history
    }
}
