import ProtocolKit
import Records
import Testing
import Tier

@testable import Harness
@testable import LoadGeneration

@Suite("The rules for retries", .takingTurns)
struct RetriesTests {
    private func fate(
        _ retries: inout Retries, _ ending: Ending, user: Int = 0, isRead: Bool = false, at now: UInt64 = 0
    ) -> Retries.Fate {
        retries.fate(of: user, ending, isRead: isRead, sent: now, at: now, mayRepeat: true)
    }

    @Test(
        "never repeat a write that may have happened",
        arguments: [RetryRule.immediate(3), .exponential(3), .budget(1), .breaker(1), .hedge(1)])
    func safety(rule: RetryRule) {
        var retries = Retries(rule, users: 1, seed: 1)
        for error in OperationError.allCases { #expect(fate(&retries, .indeterminate(error)) == .last) }
        #expect(fate(&retries, .declined) == .last)
    }

    @Test("repeat a read, and a write that had no effect, as often as the rule says")
    func count() {
        var retries = Retries(.immediate(2), users: 1, seed: 1)
        let expected: [Retries.Fate] = [.again(after: 0), .again(after: 0), .last]
        #expect(expected.map { _ in fate(&retries, .failed(.overloaded)) } == expected)
        #expect(expected.map { _ in fate(&retries, .indeterminate(.timedOut), isRead: true) } == expected)
    }

    @Test("an exponential back-off draws pauses below a bound that doubles")
    func backOff() {
        var retries = Retries(.exponential(3), users: 1, seed: 1)
        var longest: [UInt64] = [0, 0, 0]
        for attempt in 0..<400 {
            guard case .again(let pause) = fate(&retries, .failed(.noLeader)) else { continue }
            longest[attempt % 4] = max(longest[attempt % 4], pause)
        }
        #expect(longest.map { $0 / .milliseconds(50) } == [1, 3, 7])
    }

    @Test("a budget is spent by retries and earned by successes")
    func budget() {
        var retries = Retries(.budget(0.25), users: 100, seed: 1)
        #expect((0..<50).count { fate(&retries, .failed(.overloaded), user: $0) != .last } == 10)
        for _ in 0..<8 { _ = fate(&retries, .answered, user: 99) }
        #expect((50..<99).count { fate(&retries, .failed(.overloaded), user: $0) != .last } == 2)
    }

    @Test("a breaker opens after failures, lets one probe a second pass, and closes when that is served")
    func breaker() {
        var retries = Retries(.breaker(0.5), users: 20, seed: 1)
        for user in 0..<9 { _ = fate(&retries, .failed(.timedOut), user: user) }
        var admitted = [retries.admitsArrival(at: 1)]
        _ = fate(&retries, .failed(.timedOut), user: 9)
        admitted += [1, .seconds(1), .seconds(1) + 1].map { retries.admitsArrival(at: $0) }
        _ = fate(&retries, .answered, at: .seconds(1))
        admitted.append(retries.admitsArrival(at: .seconds(1) + 2))
        #expect(admitted == [true, false, true, false, true])
    }

    @Test("of the two attempts of a hedged read, exactly one stands for the operation", arguments: [true, false])
    func hedge(isFirstServed: Bool) {
        var retries = Retries(.hedge(1), users: 2, seed: 1)
        retries.pair(0, with: 1)
        #expect((0..<2).count(where: retries.standsForOperation) == 1)
        let first = fate(&retries, isFirstServed ? .answered : .indeterminate(.timedOut), user: 1, isRead: true)
        let second = fate(&retries, .answered, user: 0, isRead: true)
        #expect([first, second] == (isFirstServed ? [.last, .spent] : [.spent, .last]))
    }
}
