import ProtocolKit
import Testing
import Verification
import Workload

@testable import Locking
@testable import Locks

/// A lock service's history gets the same verdicts whether its judge settles periodically or not.
@Suite("Judging locks in pieces")
struct LockJudgeTests {
    @Test("each operation takes only its own kind of answer")
    func fitting() {
        let results: [LockResult] = [.withdrawn, .released(true), .written(true, decision: 1), .renewed(true)]
        let operations: [LockOperation] = [
            .acquire(lock: 0, owner: 0, leaseMilliseconds: 1), .release(lock: 0, owner: 0, token: 1),
            .fencedWrite(lock: 0, owner: 0, token: 1), .renew(lock: 0, owner: 0, token: 1, leaseMilliseconds: 1),
        ]
        for (operation, own) in zip(operations, results) {
            #expect(results.filter { LockService.fits($0, operation) } == [own])
        }
    }

    @Test(
        "a shared counter that falls below a staked lock's token is in doubt, unlike counters for each lock or shard",
        arguments: [
            ([7, 8, 9, 10, 8], true), ([7, 8, 9, 10, 10], true), ([7, 8, 9, 10, 11], false), ([7, 1, 1, 1, 8], false),
            ([7, 50, 8, 51, 9], false),
        ] as [([UInt64], Bool)])
    func sharedCounter(tokens: [UInt64], isInDoubt: Bool) {
        let holds = tokens.enumerated().map { place, token in
            let time = UInt64(10 * place)
            return LockHoldRecord(
                requested: time, granted: time + 1, released: time + 2, token: token, arrival: 0,
                lock: UInt32(place % 4), user: 0, client: 0, isShared: false)
        }
        #expect(TokenCounter.verdict(of: holds) { $0 > 0 }.isUnknown == isInDoubt)
    }

    @Test("first grants that come together with equal tokens show a counter for each lock")
    func concurrentFirstGrants() {
        let holds = [0, 0, 0, 10].enumerated().map { (place, time: UInt64) in
            LockHoldRecord(
                requested: time, granted: time + 1, released: time + 2, token: 1, arrival: 0, lock: UInt32(place),
                user: 0, client: 0, isShared: false)
        }
        #expect(TokenCounter.verdict(of: holds) { _ in true }.isCorrect)
    }

    @Test("tokens from a clock, which concurrent grants share, are no counter")
    func clockTokens() {
        let grants: [(requested: UInt64, token: UInt64)] = [(0, 7), (0, 7), (10, 8), (20, 9), (30, 10), (32, 10)]
        let holds = grants.enumerated().map { place, grant in
            LockHoldRecord(
                requested: grant.requested, granted: grant.requested + 1, released: grant.requested + 2,
                token: grant.token, arrival: 0, lock: UInt32(place), user: 0, client: 0, isShared: false)
        }
        #expect(TokenCounter.verdict(of: holds) { $0 > 1 }.isCorrect)
    }

    @Test("a token that is repeated for a request from before the crash doesn't hide a shared counter")
    func repeatedToken() {
        let grants: [(requested: UInt64, granted: UInt64, token: UInt64)] = [
            (0, 1, 7), (10, 11, 8), (20, 21, 9), (30, 32, 10), (31, 50, 10), (60, 61, 9),
        ]
        let holds = grants.enumerated().map { place, grant in
            LockHoldRecord(
                requested: grant.requested, granted: grant.granted, released: grant.granted + 1, token: grant.token,
                arrival: 0, lock: UInt32(place), user: 0, client: 0, isShared: false)
        }
        #expect(TokenCounter.verdict(of: holds) { $0 > 0 }.isUnknown)
    }

    @Test(
        "a grant that arrives after its lease must have a lower token than a successor that still holds the lock",
        arguments: [(6, 1_100, false), (7, 1_100, true), (8, 1_100, true), (8, 1_600, false)]
            as [(UInt64, UInt64, Bool)])
    func lateGrant(token: UInt64, arrival: UInt64, isViolated: Bool) throws {
        var judge = LockJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "acquire=1")),
            promise: LockPromise(exclusion: .withinLeases, order: .any, isFenced: true))
        let holds: [(owner: UInt32, token: UInt64, asked: UInt64, granted: UInt64, released: UInt64)] = [
            (1, token, 0, arrival, arrival + 1), (2, 7, 1_000, 1_010, 1_500),
        ]
        for hold in holds {
            judge.record(
                client: 0, user: 0, note: .acquire(lock: 0, owner: hold.owner, leaseMilliseconds: 1_000),
                completion: .answered(.granted(LockGrant(token: hold.token, arrival: 0, waitedMicroseconds: 0))),
                sent: .milliseconds(hold.asked), received: .milliseconds(hold.granted))
            judge.record(
                client: 0, user: 0, note: .release(lock: 0, owner: hold.owner, token: hold.token),
                completion: .answered(.released(hold.owner == 2)), sent: .milliseconds(hold.released),
                received: .milliseconds(hold.released + 1))
        }
        let fencing = judge.verdicts(budgetNanoseconds: .seconds(10)).first { $0.property == "fencing" }
        #expect(fencing?.verdict.isViolated == isViolated)
    }

    /// A fault in a history, in a later piece than the records that it contradicts.
    enum Fault: CaseIterable { case none, token, arrival, overlap, staleWrite }

    /// Three locks under contention, four pieces.
    private struct History {
        let fault: Fault
        var settles: Bool
        var judge: LockJudge
        var number: UInt64 = 1
        var owner: UInt32 = 0

        init(_ fault: Fault, settles: Bool) throws {
            self.fault = fault
            self.settles = settles
            judge = LockJudge(
                options: WorkloadOptions(mix: try OperationMix(parsing: "acquire=1")),
                promise: LockPromise(exclusion: .withinLeases, order: .arrival, isFenced: true))
        }

        mutating func hold(_ lock: UInt32, _ requested: UInt64, _ granted: UInt64, isWrong: Bool) {
            owner += 1
            number += 1
            let token = isWrong && fault == .token ? 1 : number
            let grant = LockGrant(
                token: token, arrival: isWrong && fault == .arrival ? 1 : number, waitedMicroseconds: 0)
            let isEarly = isWrong && fault == .overlap
            judge.record(
                client: 0, user: 0, note: .acquire(lock: lock, owner: owner, leaseMilliseconds: 10_000),
                completion: .answered(.granted(grant)), sent: requested, received: isEarly ? granted - 15 : granted)
            judge.record(
                client: 0, user: 0, note: .fencedWrite(lock: lock, owner: owner, token: token),
                completion: .answered(.written(true, decision: 2 * number)), sent: granted + 1, received: granted + 2)
            judge.record(
                client: 0, user: 0, note: .release(lock: lock, owner: owner, token: token),
                completion: .answered(.released(true)), sent: granted + 10, received: granted + 11)
            guard isWrong, fault == .staleWrite else { return }
            judge.record(
                client: 0, user: 0, note: .fencedWrite(lock: lock, owner: owner, token: 1),
                completion: .answered(.written(true, decision: 2 * number + 1)), sent: granted + 1,
                received: granted + 2)
        }

        mutating func run() -> [JudgedProperty] {
            for piece in 0..<4 as Range<UInt64> {
                for lock in 0..<3 as Range<UInt32> {
                    let start = 1000 * piece + 100
                    for place in 0..<5 as Range<UInt64> {
                        // Only the first piece has contention.
                        let wait: UInt64 = piece == 0 && place > 0 ? 15 : 2
                        let granted = start + 20 * place
                        let isWrong = piece == 2 && lock == 1 && place == (fault == .overlap ? 2 : 0)
                        hold(lock, granted - (isWrong ? 18 : wait), granted, isWrong: isWrong)
                    }
                }
                if settles { judge.settle(budgetNanoseconds: .seconds(10)) }
            }
            return judge.verdicts(budgetNanoseconds: .seconds(10))
        }
    }

    @Test("settling changes no verdict, and keeps a few records of each lock", arguments: Fault.allCases)
    func same(fault: Fault) throws {
        var whole = try History(fault, settles: false)
        var cut = try History(fault, settles: true)
        let (expected, found) = (whole.run(), cut.run())
        #expect(found.map(\.verdict.word) == expected.map(\.verdict.word), "\(found)")
        #expect(expected.contains { $0.verdict.isViolated } == (fault != .none), "\(expected)")
        #expect(cut.judge.count == whole.judge.count)
        #expect(cut.judge.heldCount <= 9 && whole.judge.heldCount >= 120)
        if fault == .none { #expect(found == expected) }
    }

    @Test("an overlap names both holders")
    func overlap() throws {
        var judge = try judge(.withinLeases)
        hold(1, from: 10, to: 30, in: &judge)
        hold(2, from: 25, to: 45, in: &judge)
        let verdicts = judge.verdicts(budgetNanoseconds: .seconds(10))
        guard case .violated(let counterexample)? = verdicts.first?.verdict else {
            Issue.record("both held the lock from 25 to 30: \(verdicts)")
            return
        }
        #expect(counterexample.events.map(\.actor) == ["client 1", "client 2"])
    }

    @Test("a hand-over lasts from a release to the grant of a user that was waiting, settled or not")
    func handOver() throws {
        var judge = try judge(.withinLeases)
        hold(1, from: 10, to: 30, in: &judge)
        hold(2, requested: 15, from: 42, to: 62, in: &judge)
        for _ in 0..<3 {
            #expect(judge.figures.first?.name == "hand_over_ns" && judge.figures.first?.value == 12_000)
            judge.settle(budgetNanoseconds: .seconds(10))
        }
    }

    /// Records a hold of lock 7 under a lease of a millisecond; times in microseconds.
    private func hold(
        _ owner: UInt32, requested: UInt64? = nil, from granted: UInt64, to released: UInt64, isShared: Bool = false,
        release: Completion<LockResult> = .answered(.released(true)), in judge: inout LockJudge
    ) {
        let grant = LockGrant(token: UInt64(owner), arrival: UInt64(owner), waitedMicroseconds: 0)
        judge.record(
            client: 0, user: 0,
            note: isShared
                ? .acquireShared(lock: 7, owner: owner, leaseMilliseconds: 1)
                : .acquire(lock: 7, owner: owner, leaseMilliseconds: 1),
            completion: .answered(.granted(grant)), sent: (requested ?? granted - 1) * 1_000, received: granted * 1_000)
        judge.record(
            client: 0, user: 0, note: .release(lock: 7, owner: owner, token: grant.token), completion: release,
            sent: released * 1_000, received: released * 1_000 + 1)
    }

    private func judge(_ exclusion: LockPromise.Exclusion) throws -> LockJudge {
        LockJudge(
            options: WorkloadOptions(mix: try OperationMix(parsing: "acquire=1")),
            promise: LockPromise(exclusion: exclusion, order: .any, isFenced: false))
    }

    @Test("a lock that is released at the moment of its grant counts as a hold")
    func shortHold() throws {
        var judge = try judge(.withinLeases)
        hold(1, from: 10, to: 20, in: &judge)
        hold(2, from: 20, to: 20, in: &judge)
        let exclusion = judge.verdicts(budgetNanoseconds: .seconds(10))[0]
        #expect(exclusion.verdict.isCorrect && exclusion.basis.hasPrefix("2 holds"), "\(exclusion)")
    }

    private func overlaps(_ judge: LockJudge) -> Double? {
        judge.figures.first { $0.name == "lock_overlaps" }?.value
    }

    @Test("a hold counts even if its release wasn't answered, unless a lock may be lost with its connection")
    func unansweredRelease() throws {
        for exclusion in [LockPromise.Exclusion.withinLeases, .whileConnected] {
            var judge = try judge(exclusion)
            hold(1, from: 10, to: 500, release: .failed(.disconnected), in: &judge)
            hold(2, from: 200, to: 300, in: &judge)
            let verdict = judge.verdicts(budgetNanoseconds: .seconds(10))[0].verdict
            #expect(verdict.isViolated == (exclusion == .withinLeases), "\(verdict)")
            #expect(overlaps(judge) == 1)
        }
    }

    @Test("a user that outlasts its lease overlaps with the next holder, which isn't the lock's fault")
    func outlivedLease() throws {
        var judge = try judge(.withinLeases)
        hold(1, from: 10, to: 5_000, in: &judge)
        hold(2, from: 1_100, to: 1_200, in: &judge)
        hold(3, from: 1_300, to: 1_400, in: &judge)
        hold(4, from: 5_100, to: 5_200, in: &judge)
        for _ in 0..<2 {
            #expect(!judge.verdicts(budgetNanoseconds: .seconds(10))[0].verdict.isViolated)
            #expect(overlaps(judge) == 2)
            judge.settle(budgetNanoseconds: .seconds(10))
        }
    }

    @Test("shared holds may overlap each other, but not an exclusive hold")
    func shared() throws {
        for third in [true, false] {
            var judge = try judge(.withinLeases)
            hold(1, from: 10, to: 500, isShared: true, in: &judge)
            hold(2, from: 20, to: 400, isShared: true, in: &judge)
            hold(3, from: 450, to: 460, isShared: third, in: &judge)
            let verdict = judge.verdicts(budgetNanoseconds: .seconds(10))[0].verdict
            #expect(verdict.isViolated == !third, "\(verdict)")
            #expect(overlaps(judge) == (third ? 0 : 1))
        }
    }

    @Test("a renewal extends a hold")
    func renewed() throws {
        var judge = try judge(.withinLeases)
        let grant = LockGrant(token: 1, arrival: 1, waitedMicroseconds: 0)
        judge.record(
            client: 0, user: 0, note: .acquire(lock: 7, owner: 1, leaseMilliseconds: 1),
            completion: .answered(.granted(grant)), sent: 9_000, received: 10_000)
        judge.record(
            client: 0, user: 0, note: .renew(lock: 7, owner: 1, token: 1, leaseMilliseconds: 1),
            completion: .answered(.renewed(true)), sent: 800_000, received: 810_000)
        judge.record(
            client: 0, user: 0, note: .release(lock: 7, owner: 1, token: 1), completion: .answered(.released(true)),
            sent: 1_700_000, received: 1_710_000)
        hold(2, from: 1_500, to: 1_600, in: &judge)
        #expect(judge.verdicts(budgetNanoseconds: .seconds(10))[0].verdict.isViolated)
    }
}
