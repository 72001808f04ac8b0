import ByteCoding
import KeyValue
import Measurement
import ProtocolKit
import Testing
import Tier
import Workload

@testable import Harness
@testable import LoadGeneration
@testable import Records

@Suite("An operation that is offered and never served", .takingTurns)
struct UnservedTests {
    private static let second: UInt64 = 1_000_000_000
    private static let start: UInt64 = 10 * second
    private static let end = start + 5 * second

    private func recorder(users: Int = 0) -> LoadRecorder {
        var recorder = LoadRecorder(clients: 8, kinds: KeyValueService.kinds)
        recorder.missing.users = users
        recorder.beginWindow(at: Self.start, nanoseconds: 5 * Self.second)
        return recorder
    }

    private func end(
        _ recorder: inout LoadRecorder, _ ending: Ending, intended: UInt64,
        received: UInt64
    ) {
        recorder.account.offered += 1
        recorder.ended(
            kind: 0, client: 0, ending: ending, intended: intended, sent: intended, received: received)
    }

    private func whole(_ recorder: LoadRecorder) throws -> OperationRecord {
        #expect(recorder.account.isBalanced, "\(recorder.account.sentence)")
        let record = try #require(recorder.figures().operationRecords().first)
        #expect(record.completed + record.errorCount == recorder.account.offered)
        return record
    }

    @Test("an unserved operation counts until the window ends or it is abandoned, whichever is later")
    func lowerBounds() throws {
        var recorder = recorder()
        // Refused at once, a second after the start.
        end(&recorder, .failed(.overloaded), intended: Self.start + Self.second, received: Self.start + Self.second + 9)
        // Timed out long after the window.
        end(&recorder, .indeterminate(.timedOut), intended: Self.end - 1_000, received: Self.end + Self.second)
        recorder.account.offered += 2
        recorder.dropped(kind: 0, intended: Self.end - 3 * Self.second, at: Self.end + 2 * Self.second)
        recorder.leftOver(kind: 0, intended: Self.end - Self.second, at: Self.end + 2 * Self.second)
        recorder.closeAccounts()
        let record = try whole(recorder)
        #expect(
            record.errors.map(\.name) == ["dropped", "in_flight_at_end", "overloaded", "timed_out"]
                && record.errorCount == 4)
        let bounds = try #require(record.unserved).recordedValues.map { Double($0.lowest) / 1e9 }
        #expect(bounds.count == 4)
        for (bound, expected) in zip(bounds, [1.0, 3, 4, 5]) { #expect(abs(bound - expected) < 0.01) }
    }

    @Test("omitted operations are counted even in a window without any success")
    func silentWindow() throws {
        var recorder = recorder(users: 1)
        for number in 0..<5_000 as Range<UInt64> {
            let sent = Self.start + number * 1_000_000
            end(&recorder, .answered, intended: sent, received: sent + 999_999)
        }
        recorder.closeAccounts()
        let next = Self.end + Self.second
        recorder.beginWindow(at: next, nanoseconds: Self.second)
        end(&recorder, .indeterminate(.timedOut), intended: next, received: next + Self.second)
        recorder.closeAccounts()
        #expect(try whole(recorder).unservedCount == 1_000)
    }

    @Test("an unserved operation's wait ends with a shortened window")
    func cutShort() throws {
        var recorder = recorder()
        end(&recorder, .failed(.rejected), intended: Self.start + Self.second, received: Self.start + Self.second)
        recorder.windowEnd = Self.start + 2 * Self.second
        recorder.closeAccounts()
        let longest = try #require(try whole(recorder).unserved?.max)
        #expect(longest <= Self.second && longest > Self.second * 99 / 100)
    }

    @Test("a stuck user in a closed loop counts for all operations that it would have started")
    func closedLoop() throws {
        var recorder = recorder(users: 8)
        // Eight users do a thousand operations a second each; after two seconds nothing is answered.
        for user in 0..<8 as Range<UInt64> {
            for operation in 0..<2_000 as Range<UInt64> {
                let sent = Self.start + operation * 1_000_000 + user
                end(&recorder, .answered, intended: sent, received: sent + 900_000)
            }
            end(
                &recorder, .indeterminate(.timedOut), intended: Self.start + 2 * Self.second + user,
                received: Self.end + 2 * Self.second)
        }
        recorder.closeAccounts()
        let record = try whole(recorder)
        #expect(record.errorCount == 8)
        #expect(abs(record.servedShare - 0.4) < 0.01, "\(record.servedShare)")
        #expect(record.latency(atQuantile: 0.35)?.isLowerBound == false)
        let p99 = try #require(record.latency(atQuantile: 0.99))
        #expect(p99.isLowerBound && p99.nanoseconds > 2 * Self.second)
    }

    @Test("a paused client misses no operations if its request fails afterwards", arguments: [false, true])
    func pausedClient(wasPaused: Bool) throws {
        var recorder = recorder(users: 1)
        for operation in 0..<3_000 as Range<UInt64> {
            let sent = Self.start + operation * 1_000_000
            end(&recorder, .answered, intended: sent, received: sent + 900_000)
        }
        if wasPaused { recorder.noteResumption(of: 0, at: Self.end - 2_000_000) }
        end(
            &recorder, .indeterminate(.timedOut), intended: Self.start + 3 * Self.second, received: Self.end - 1_000_000
        )
        recorder.closeAccounts()
        let record = try whole(recorder)
        #expect(abs(record.servedShare - (wasPaused ? 1 : 0.6)) < 0.01, "\(record.servedShare)")
    }

    @Test("an immediate refusal in a closed loop counts once")
    func refusedAtOnce() throws {
        var recorder = recorder(users: 1)
        for operation in 0..<1_000 as Range<UInt64> {
            let sent = Self.start + operation * 5_000_000
            let isRefused = operation.isMultiple(of: 10)
            end(
                &recorder, isRefused ? .failed(.overloaded) : .answered, intended: sent,
                received: sent + 1_000_000)
        }
        recorder.closeAccounts()
        #expect(try whole(recorder).unserved?.totalCount == 100)
    }
}

@Suite("A percentile among operations that were never served", .takingTurns)
struct LowerBoundTests {
    /// 4,000 operations served within 2 ms, and 6,000 never, offered evenly over the last three seconds.
    private func record() throws -> TrialRecord {
        var record = try RecordExamples.record()
        var latency = LatencyHistogram()
        var unserved = LatencyHistogram()
        for index in 1...4_000 as ClosedRange<UInt64> { latency.record(index * 500) }
        for index in 1...6_000 as ClosedRange<UInt64> { unserved.record(index * 500_000) }
        record.operations = [
            OperationRecord(
                kind: "put", completed: 4_000, errors: [NamedCount(name: "dropped", count: 6_000)], latency: latency,
                unserved: unserved,
                effectiveSamples: [
                    EffectiveSample(quantile: 0.3, size: 10_000), EffectiveSample(quantile: 0.39, size: 1_000),
                ])
        ]
        record.arrivals = ArrivalAccount(offered: 10_000, completed: 4_000, dropped: 6_000)
        return record
    }

    @Test("percentiles count all offered operations, and are lower bounds among unserved ones")
    func percentiles() throws {
        let whole = try record().allOperations
        #expect(whole.servedShare == 0.4 && whole.errorCount == 6_000)
        let p20 = try #require(whole.latency(atQuantile: 0.2))
        #expect(!p20.isLowerBound && abs(Double(p20.nanoseconds) - 1e6) < 2e3, "half of those that were served")
        let p99 = try #require(whole.latency(atQuantile: 0.99))
        #expect(p99.isLowerBound && abs(Double(p99.nanoseconds) - 2.95e9) < 5e6)
        #expect(whole.latency(atQuantile: 1)?.nanoseconds ?? 0 >= p99.nanoseconds)
    }

    @Test("intervals that reach unserved operations have no upper bound")
    func intervals() throws {
        let operation = try record().operations[0]
        #expect(operation.interval(ofQuantile: 0.99) == .unbounded)
        func upper(_ quantile: Double) -> Double? {
            guard case .interval(let interval) = operation.interval(ofQuantile: quantile) else { return nil }
            return interval.upper
        }
        #expect(try #require(upper(0.3)) < 2e6)
        #expect(upper(0.39) == Double.infinity)
    }

    @Test(
        "a threshold fails if the lower bound can't decide it",
        arguments: [
            ("p99 > 5ms", false), ("p99 > 10s", false), ("p99 < 1ms", true), ("p50 > 5ms", false),
            ("put.p99 > 5ms", false), ("max > 3600s", false), ("errors > 10000", true), ("served_share < 50%", false),
        ])
    func thresholds(text: String, passes: Bool) throws {
        let result = try Threshold(parsing: text).judge(try record(), as: .failIf)
        #expect(result.hasPassed == passes, "\(result.words)")
        if text == "p99 > 10s" { #expect(result.words.contains("at least") && result.words.contains("fails")) }
    }

    @Test("a requirement is unmet if the lower bound can't decide it")
    func requirements() throws {
        #expect(try !Threshold(parsing: "p99 < 10s").judge(try record(), as: .require).hasPassed)
        #expect(try Threshold(parsing: "p99 > 1s").judge(try record(), as: .require).hasPassed)
    }
}
