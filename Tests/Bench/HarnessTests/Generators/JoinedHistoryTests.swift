import ByteCoding
import Commit
import KeyValue
import Locks
import ProtocolKit
import Ranks
import Testing
import Tier
import Verification
import Workload

@testable import Harness
@testable import LoadGeneration

@Suite("Histories of hosts with different clocks", .takingTurns)
struct JoinedHistoryTests {
    private typealias Ended<Judge: HistoryJudge> = (
        host: Int, Judge.Note, Completion<Judge.Result>, micros: ClosedRange<UInt64>
    )

    /// Host 1's clock is an hour ahead. Its probes take 100 µs, all of them in one direction, so that their middle is wrong.
    private static func verdicts<Judge: HistoryJudge>(
        _ history: [Ended<Judge>], _ type: Judge.Type, _ promise: Judge.Promise, mix: String, keys: Int = 2,
        isSlowThere: Bool = true
    ) throws -> [String] {
        let options = WorkloadOptions(mix: try OperationMix(parsing: mix, allowedKinds: [mix]), keyCount: keys)
        let (start, ahead) = (UInt64.seconds(10), UInt64.seconds(3_600))
        var bounds = ClockBounds()
        for time in [start - 1_000_000, start + 5_000_000] {
            bounds.add(
                sent: time + ahead, reference: time + (isSlowThere ? 100_000 : 0), received: time + ahead + 100_000)
        }
        let judged = ServiceHistory(Judge(options: options, promise: promise))
        for host in 0..<2 {
            let (journal, zero) = (Journal(), start + UInt64(host) * ahead)
            for (own, note, completion, micros) in history where own == host {
                journal.append(
                    client: host, user: host, sent: zero + micros.lowerBound * 1_000,
                    received: zero + micros.upperBound * 1_000
                ) {
                    Judge.pack(note, completion, options: options, into: &$0)
                }
            }
            var sorter = HistorySorter(judges: 1, host == 0 ? .exact : bounds)
            for piece in journal.removeAll() { try sorter.add(piece) }
            for (_, parcel) in sorter.takeParcels(all: true) {
                try parcel.withUnsafeBytes { try judged.recordPacked($0) }
            }
        }
        #expect(judged.judge?.count == history.count)
        return judged.judge?.verdicts(budgetNanoseconds: .seconds(60)).map(\.verdict.word) ?? []
    }

    @Test("a stale read is found only beyond the clocks' uncertainty", arguments: [true, false])
    func reads(isSlowThere: Bool) throws {
        let options = WorkloadOptions(mix: try OperationMix(parsing: "put", allowedKinds: ["put"]), keyCount: 1)
        var source = KeyValueSource(user: 0, users: 1, options: options)
        let put = source.next()
        guard case .put(let key, let value) = put else { throw CancellationError() }
        func verdict(read: KeyValueResponse, _ micros: ClosedRange<UInt64>) throws -> [String] {
            try Self.verdicts(
                [
                    (0, KeyValueNote(put), .answered(.done), 1_000...1_010),
                    (1, KeyValueNote(.get(key: key)), .answered(read), micros),
                ],
                KeyValueJudge.self, .linearizable, mix: "put", isSlowThere: isSlowThere)
        }
        #expect(try verdict(read: .absent, 1_009...1_020) == ["correct"])
        #expect(try verdict(read: .value(value), 990...1_001) == ["correct"])
        #expect(try verdict(read: .absent, 1_130...1_140) == ["violated"])
        #expect(try verdict(read: .value(value), 860...870) == ["violated"])
    }

    @Test(
        "holds that follow each other at once don't overlap, and those that overlap are found",
        arguments: [true, false])
    func locks(isSlowThere: Bool) throws {
        func verdict(grantedAt start: UInt64) throws -> String? {
            let holds: [Ended<LockJudge>] = [(0, UInt64(100), UInt64(1_000)), (1, start, 2_000), (0, 2_001, 3_000)]
                .enumerated().flatMap { number, hold in
                    let (host, owner, token) = (hold.0, UInt32(hold.0), UInt64(number + 1))
                    let grant = LockGrant(token: token, arrival: token, waitedMicroseconds: 0)
                    return [
                        (
                            host, .acquire(lock: 7, owner: owner, leaseMilliseconds: 1_000), .answered(.granted(grant)),
                            hold.1 / 2...hold.1
                        ),
                        (
                            host, .release(lock: 7, owner: owner, token: token), .answered(.released(true)),
                            hold.2...hold.2 + 1
                        ),
                    ] as [Ended<LockJudge>]
                }
            let promise = LockPromise(exclusion: .withinLeases, order: .any, isFenced: false)
            return try Self.verdicts(holds, LockJudge.self, promise, mix: "acquire", isSlowThere: isSlowThere).first
        }
        #expect(try verdict(grantedAt: 1_001) == "correct")
        #expect(try verdict(grantedAt: 800) == "violated")
    }

    @Test("a bank's balances are held against the transfers of all hosts")
    func bank() throws {
        func verdict(_ second: Completion<BankResult>) throws -> String? {
            let history: [Ended<BankJudge>] = [
                (0, .open(first: 0, count: 2, balance: 1_000), .answered(.committed), 0...10),
                (0, .transfer(id: 1, from: 0, to: 1, amount: 5), .answered(.committed), 200...300),
                (0, .balances(first: 0, count: 2), .answered(.values([1_002, 998])), 900...950),
                (1, .transfer(id: 2, from: 1, to: 0, amount: 7), second, 200...300),
            ]
            let promise = TransactionPromise(atomicity: .atomic, isolation: .serializable)
            return try Self.verdicts(history, BankJudge.self, promise, mix: "transfer").first
        }
        #expect(try verdict(.answered(.committed)) == "correct")
        #expect(try verdict(.indeterminate(.timedOut)) == "correct")
        #expect(try verdict(.answered(.aborted(.lockConflict))) == "violated")
        #expect(try verdict(.failed(.unreachable)) == "violated")
    }

    @Test("a property gets the worst verdict of the ranks that judge, and one without a history spoils all")
    func parts() {
        func part(_ verdict: Verdict, _ operations: Int) -> HistoryJudgement {
            var part = HistoryJudgement(unjudged: "")
            (part.operations, part.verdicts) = (
                operations, [JudgedProperty(property: "p", verdict: verdict, basis: "")]
            )
            return part
        }
        func joined(_ parts: HistoryJudgement...) -> [String] {
            HistoryJudgement(joining: parts, pieces: 1).verdicts.map(\.verdict.word)
        }
        let (violated, empty) = (part(.violated(Counterexample(summary: "")), 1), part(.unknown(reason: ""), 0))
        #expect(joined(empty, part(.correct, 1), part(.correct, 2)) == ["correct"])
        #expect(joined(part(.correct, 1), part(.unknown(reason: ""), 2)) == ["unknown"])
        #expect(joined(part(.correct, 1), HistoryJudgement(unjudged: "lost")) == ["unknown"])
        #expect(joined(HistoryJudgement(unjudged: "lost"), violated) == ["violated"])
        #expect(joined(empty, empty) == ["unknown"])
    }
}
