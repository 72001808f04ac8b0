import ProtocolKit
import Testing
import Verification
import Workload

@testable import Locking
@testable import Locks

@Suite("The evidence behind a lock's verdicts")
struct LockEvidenceTests {
    /// Holds of one lock, each by another client; times in microseconds. Every release takes 5 µs.
    private struct History {
        var judge: LockJudge
        private var owner: UInt32 = 0

        init(_ exclusion: LockPromise.Exclusion = .withinLeases) throws {
            judge = LockJudge(
                options: WorkloadOptions(mix: try OperationMix(parsing: "acquire=1")),
                promise: LockPromise(exclusion: exclusion, order: .arrival, isFenced: true))
        }

        mutating func hold(
            asked: UInt64, _ time: ClosedRange<UInt64>, token: UInt64? = nil, arrival: UInt64? = nil,
            waited: UInt64 = 0, release: Completion<LockResult> = .answered(.released(true))
        ) {
            owner += 1
            let grant = LockGrant(
                token: token ?? UInt64(owner), arrival: arrival ?? UInt64(owner), waitedMicroseconds: waited)
            record(
                .acquire(lock: 7, owner: owner, leaseMilliseconds: 1), .answered(.granted(grant)), asked,
                time.lowerBound)
            record(.release(lock: 7, owner: owner, token: grant.token), release, time.upperBound, time.upperBound + 5)
        }

        mutating func record(
            _ operation: LockOperation, _ completion: Completion<LockResult>, _ sent: UInt64, _ received: UInt64
        ) {
            judge.record(
                client: Int(owner), user: Int(owner), note: operation, completion: completion, sent: sent * 1_000,
                received: received * 1_000)
        }

        var properties: [JudgedProperty] { judge.verdicts(budgetNanoseconds: .seconds(10)) }
        /// The verdicts on exclusion, fencing and order.
        var words: [String] { properties.map(\.verdict.word) }
    }

    @Test("nothing is correct if nothing was done, or if everything failed", arguments: [0, 10])
    func nothing(failures: Int) throws {
        var history = try History()
        for _ in 0..<failures {
            history.record(.acquire(lock: 7, owner: 1, leaseMilliseconds: 1), .failed(.rejected), 1, 2)
        }
        #expect(history.words == ["unknown", "unknown", "unknown"])
    }

    @Test("empty holds show nothing about exclusion, however contended, and the reason names --hold")
    func emptyHolds() throws {
        var history = try History()
        for number: UInt64 in 1...20 { history.hold(asked: 0, 10 * number...10 * number) }
        #expect(history.words == ["unknown", "correct", "correct"])
        #expect(history.properties[0].verdict.reason?.contains("--hold 100us") == true)
    }

    @Test("holds one after the other test the tokens only, and the reasons name --clients")
    func uncontended() throws {
        var history = try History()
        for number: UInt64 in 1...20 { history.hold(asked: 100 * number - 5, 100 * number...100 * number + 50) }
        #expect(history.words == ["unknown", "correct", "unknown"])
        #expect(history.properties.count { $0.verdict.reason?.contains("--clients") == true } == 2)
        #expect(history.properties[1].basis.contains("the guarded resource wasn't tested"))
    }

    @Test("one waiting client tests exclusion, and a second one tests the order")
    func waiters() throws {
        var history = try History()
        history.hold(asked: 0, 10...50)
        history.hold(asked: 20, 60...100)
        #expect(history.words == ["correct", "correct", "unknown"])
        history.hold(asked: 30, 110...150)
        #expect(history.words == ["correct", "correct", "correct"])
        #expect(history.properties[0].basis.contains("; 2 requests met a lock"))
        #expect(history.properties[2].basis.hasPrefix("3 grants, 1 of them while several clients waited"))
    }

    @Test("requests that were made long before a hold and waited for its end test exclusion")
    func earlyWaiters() throws {
        var history = try History()
        history.hold(asked: 0, 500...550)
        history.hold(asked: 0, 560...610)
        #expect(history.words[0] == "correct")
    }

    @Test("a refused try during a hold tests exclusion")
    func refusedTry() throws {
        var history = try History()
        history.hold(asked: 0, 10...50)
        #expect(history.words[0] == "unknown")
        history.record(.tryAcquire(lock: 7, owner: 9, leaseMilliseconds: 1), .answered(.withdrawn), 20, 30)
        #expect(history.words[0] == "correct")
    }

    @Test("a lower token is a violation even if its request was made before the former grant")
    func lowerToken() throws {
        var history = try History()
        history.hold(asked: 0, 10...50, token: 5)
        history.hold(asked: 0, 60...100, token: 4)
        #expect(history.words[1] == "violated")
    }

    @Test("arrival numbers that are all equal show no order")
    func equalArrivals() throws {
        var history = try History()
        for number: UInt64 in 1...5 { history.hold(asked: 0, 10 * number...10 * number + 8, arrival: 1) }
        #expect(history.words == ["correct", "correct", "unknown"])
    }

    @Test(
        "a lock whose release is denied within the lease must stay closed until the lease ends",
        arguments: [(100, "violated"), (998, "violated"), (1_100, "correct")] as [(UInt64, String)], [false, true])
    func deniedRelease(next: (granted: UInt64, word: String), settles: Bool) throws {
        var history = try History()
        history.hold(asked: 0, 10...50, release: .answered(.released(false)))
        if settles { history.judge.settle(budgetNanoseconds: .seconds(10)) }
        history.hold(asked: next.granted - 5, next.granted...next.granted + 50)
        history.hold(asked: next.granted + 5, next.granted + 60...next.granted + 70)
        #expect(history.words[0] == next.word)
    }

    @Test("a release that is denied after the lease may have ended shows no loss")
    func lateDenial() throws {
        var history = try History()
        history.hold(asked: 0, 10...996, release: .answered(.released(false)))
        history.hold(asked: 20, 997...1_010)
        #expect(history.words[0] == "correct")
    }

    @Test("exclusion is unknown if the server denies every release")
    func onlyDenials() throws {
        var history = try History()
        history.hold(asked: 0, 10...50, release: .answered(.released(false)))
        history.hold(asked: 15, 1_010...1_050, waited: 990, release: .answered(.released(false)))
        #expect(history.properties[0].verdict.reason?.contains("denied 2 releases") == true)
    }

    @Test(
        "only a lost connection excuses a hold, and no answer to its release does",
        arguments: [
            (.answered(.released(false)), "violated"), (.failed(.rejected), "violated"),
            (.failed(.disconnected), "unknown"), (.indeterminate(.disconnected), "unknown"),
        ] as [(Completion<LockResult>, String)])
    func excuses(release: Completion<LockResult>, word: String) throws {
        var history = try History(.whileConnected)
        history.hold(asked: 0, 10...50, release: release)
        history.hold(asked: 15, 20...60, release: release)
        #expect(history.words[0] == word)
    }

    @Test(
        "an overlap is unknown, not excused, if the client never saw the connection end",
        arguments: [
            (.indeterminate(.timedOut), "unknown"), (.failed(.noLeader), "unknown"),
            (.failed(.disconnected), "correct"),
        ] as [(Completion<LockResult>, String)])
    func doubtful(release: Completion<LockResult>, word: String) throws {
        var history = try History(.whileConnected)
        history.hold(asked: 0, 10...50, release: release)
        history.hold(asked: 15, 20...60)
        history.hold(asked: 25, 70...110)
        #expect(history.words[0] == word)
    }

    @Test("refused releases are named as the reason for a lack of evidence")
    func refusedReleases() throws {
        var history = try History()
        history.hold(asked: 0, 10...50, release: .failed(.rejected))
        #expect(history.properties[0].verdict.reason?.hasPrefix("the server refused 1 releases") == true)
    }

    @Test("a server's impossible waiting time doesn't stop the judge")
    func impossibleWait() throws {
        var history = try History()
        history.hold(asked: 0, 10...50, waited: UInt64(Int64.max))
        history.hold(asked: 15, 20...60)
        #expect(history.words[0] == "violated")
    }
}
