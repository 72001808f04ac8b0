import Measurement
import ProtocolKit
import Testing
import Tier

@testable import Harness
@testable import LoadGeneration

@Suite("A script that must succeed", .takingTurns)
struct ScriptRunnerTests {
    /// Runs a script against a server that answers at once, on a clock that only pauses advance.
    private func run(
        count: Int, inTwoPasses: Bool = false, isRefused: (_ attempt: Int, _ place: Int, _ elapsed: UInt64) -> Bool
    ) throws -> (failure: ScriptRunner.Failure?, answered: [Int], elapsed: UInt64) {
        var sent: [(place: Int, id: OperationID)] = []
        var alarms: [(due: UInt64, body: (UInt64) -> Void)] = []
        let runner = ScriptRunner(
            timeoutNanoseconds: .seconds(600), setAlarm: { alarms.append(($0, $1)) },
            send: { place, id, _ in sent.append((place, id)) })
        var ends: [ScriptRunner.Failure?] = []
        runner.run(count: count, mustSucceed: !inTwoPasses) {
            if inTwoPasses { runner.insist { ends.append($0) } } else { ends.append($0) }
        }
        let start = MonotonicClock.now()
        var (now, attempts, answered) = (start, 0, [Int]())
        while ends.isEmpty {
            guard !sent.isEmpty else {
                let alarm = alarms.remove(at: try #require(alarms.indices.min { alarms[$0].due < alarms[$1].due }))
                now = max(now, alarm.due)
                alarm.body(now)
                continue
            }
            let (place, id) = sent.removeFirst()
            attempts += 1
            let fails = isRefused(attempts, place, now - start)
            if !fails { answered.append(place) }
            runner.ended(id, fails ? .failed(.overloaded) : .answered, at: now) { _, _ in }
        }
        #expect(runner.lacksAnswers == (answered.count < count))
        return (ends[0], answered, now - start)
    }

    @Test("a script goes on while a busy server answers some attempts", arguments: [60, 1_000])
    func busy(count: Int) throws {
        let result = try run(count: count) { attempt, _, _ in attempt % 4 != 0 }
        #expect(result.failure == nil && result.answered.sorted() == Array(0..<count))
        #expect(count > 64 || result.answered == Array(0..<count), "a short script keeps its order")
    }

    @Test("a script outlasts a server that refuses everything for a moment")
    func moment() throws {
        let result = try run(count: 1_000) { attempt, _, elapsed in attempt > 1 && elapsed < .milliseconds(500) }
        #expect(result.failure == nil && result.answered.count == 1_000)
    }

    @Test("a script gives up soon at an operation that is always refused", arguments: [10, 1_000])
    func refused(count: Int) throws {
        let result = try run(count: count) { _, place, _ in place == 7 }
        #expect(result.failure?.place == 7 && result.elapsed < .seconds(2))
    }

    @Test("keys that are never served don't keep a script in two passes from the others")
    func deadShard() throws {
        let result = try run(count: 1_000, inTwoPasses: true) { _, place, _ in place % 3 == 0 }
        #expect(result.failure != nil && result.answered.count == 666)
    }

    @Test("the second pass gets the answers that the first has missed", arguments: [16, 1_000])
    func secondPass(count: Int) throws {
        let result = try run(count: count, inTwoPasses: true) { attempt, _, _ in attempt < 10 }
        #expect(result.failure == nil && result.answered.sorted() == Array(0..<count))
    }

    @Test("the second pass outlasts an election")
    func election() throws {
        let result = try run(count: 16, inTwoPasses: true) { _, _, elapsed in elapsed < .seconds(4) }
        #expect(result.failure == nil && result.answered.count == 16)
    }

    @Test("one operation that keeps failing isn't excused by the answers to all others")
    func oneUnreadable() throws {
        let result = try run(count: 1_000) { _, place, _ in place == 7 }
        #expect(result.failure?.place == 7 && result.answered.count == 999)
    }

    @Test("a script sends fewer operations at once while they time out")
    func timeouts() {
        var sent: [(place: Int, id: OperationID)] = []
        var answered: [Int] = []
        let runner = ScriptRunner(
            timeoutNanoseconds: .seconds(600), setAlarm: { _, _ in }, send: { place, id, _ in sent.append((place, id)) }
        )
        runner.run(count: 200, mustSucceed: true) { #expect($0 == nil) }
        while !sent.isEmpty {
            let isLate = sent.count > 4
            let (place, id) = sent.removeFirst()
            if !isLate { answered.append(place) }
            runner.ended(id, isLate ? .indeterminate(.timedOut) : .answered, at: 0) { _, _ in }
        }
        #expect(answered.sorted() == Array(0..<200))
    }

    @Test("neither a script nor the removal sends more at once than running servers may get")
    func harmlessDepth() {
        var scripted = 0
        let runner = ScriptRunner(
            timeoutNanoseconds: .seconds(1), mostDepth: 4, setAlarm: { _, _ in }, send: { _, _, _ in scripted += 1 })
        runner.run(count: 1_000, mustSucceed: true) { _ in }
        var deletions: [OperationID] = []
        let cleanup = Cleanup(count: 1_000, clients: 1, depth: 4) { deletions.append($2) }
        cleanup.advance()
        cleanup.ended(deletions.removeFirst(), .answered)
        #expect(scripted == 4 && deletions.count == 4)
    }
}
