import ProtocolKit
import Testing
import Verification
import Workload

@testable import Locking
@testable import Locks

@Suite("The exported history of a lock")
struct LockExportTests {
    private struct Run {
        var judge: LockJudge

        init(_ exclusion: LockPromise.Exclusion, isFenced: Bool = false) throws {
            judge = LockJudge(
                options: WorkloadOptions(mix: try OperationMix(parsing: "acquire=1")),
                promise: LockPromise(exclusion: exclusion, order: .any, isFenced: isFenced))
        }

        /// Records a hold with a lease of 30 ms. Times are milliseconds.
        mutating func hold(_ user: UInt32, lock: UInt32 = 0, from start: UInt64, to end: UInt64, isDenied: Bool = false)
        {
            let grant = LockGrant(token: 1, arrival: 0, waitedMicroseconds: 0)
            judge.record(
                client: 0, user: Int(user), note: .acquire(lock: lock, owner: user, leaseMilliseconds: 30),
                completion: .answered(.granted(grant)), sent: .milliseconds(start - 5), received: .milliseconds(start))
            judge.record(
                client: 0, user: Int(user), note: .release(lock: lock, owner: user, token: 1),
                completion: .answered(.released(!isDenied)), sent: .milliseconds(end), received: .milliseconds(end + 1))
        }

        /// Whether the judge finds a violation, and whether a check of its export does.
        func violations() throws -> [Bool] {
            var chunks: ArraySlice<[UInt8]> = []
            try judge.jepsenHistory().write { chunks.append($0) }
            let history = try HistoryReader(model: .mutex).read { chunks.popFirst() ?? [] }
            let verdict = judge.verdicts(budgetNanoseconds: .seconds(60))[0].verdict
            return [verdict.isViolated, LinearizabilityChecker.check(history: history.operations).isViolated]
        }
    }

    @Test("a grant after a denied release is a violation only within the lease", arguments: [20, 40] as [UInt64])
    func deniedRelease(grant: UInt64) throws {
        var run = try Run(.withinLeases)
        run.hold(0, from: 10, to: 12, isDenied: true)
        run.hold(1, from: grant, to: grant + 2)
        #expect(try run.violations() == [grant == 20, grant == 20])
    }

    @Test("the listed history shows a release after the lease, and both numbers of a lock")
    func listing() throws {
        var run = try Run(.withinLeases)
        run.hold(0, lock: 7, from: 10, to: 50)
        let name = "lock 7 (the checker's lock 0) token 1"
        let expected = ["acquire \(name) → granted", "holds \(name)", "release \(name), after its lease → released"]
        #expect(run.judge.events.map(\.label) == expected)
    }

    @Test("a hold without a length, within another hold, stays a violation")
    func emptyHold() throws {
        var run = try Run(.withinLeases)
        run.hold(0, from: 10, to: 20)
        run.hold(1, from: 15, to: 15)
        #expect(try run.violations() == [true, true])
    }

    @Test("a history is refused if only its tokens are wrong, which the file can't show")
    func repeatedToken() throws {
        var run = try Run(.withinLeases, isFenced: true)
        run.hold(0, from: 10, to: 20)
        run.hold(1, from: 22, to: 30)
        #expect(throws: JepsenHistory.TooLarge.self) { try run.judge.jepsenHistory() }
        run.hold(2, from: 25, to: 28)
        #expect(try run.violations() == [true, true])
    }

    @Test(
        "random histories keep their verdict",
        arguments: [LockPromise.Exclusion.withinLeases, .whileConnected, .always])
    func random(exclusion: LockPromise.Exclusion) throws {
        var outcomes: Set<[Bool]> = []
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            var run = try Run(exclusion)
            var start: UInt64 = 10
            for user in 0..<5 as Range<UInt32> {
                start += 1 + random.below(20 as UInt64)
                let end = start + [0, 0, 3, 10, 40][random.below(5)]
                run.hold(user, lock: UInt32(random.below(2)), from: start, to: end, isDenied: random.chance(0.2))
            }
            outcomes.insert(try run.violations())
        }
        #expect(outcomes == [[true, true], [false, false]])
    }
}
