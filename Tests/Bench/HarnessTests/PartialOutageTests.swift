import ProtocolKit
import Records
import Testing
import Tier

@testable import LoadGeneration

@Suite("Outages of some operations", .takingTurns)
struct PartialOutageTests {
    private var seen = PartialOutages()

    private mutating func fail(user: Int = 0, with error: OperationError = .rejected, from: UInt64, to: UInt64) {
        seen.fail(kind: 1, user: user, with: error, after: UInt64.milliseconds(from)..<UInt64.milliseconds(to))
    }

    /// The longest stretch of failures, if writes are served at the given times.
    private func longest(writes: [UInt64]) -> (milliseconds: UInt64, end: OutageRecord.End)? {
        let all = seen.outages { _, span in UInt64(writes.count { span.contains($0 * 1_000_000) }) }
        return all.filter(\.hasFailures).max { $0.nanoseconds < $1.nanoseconds }.map {
            ($0.nanoseconds / 1_000_000, $0.end)
        }
    }

    @Test("rare writes that are refused to the end are one outage that hasn't ended")
    mutating func refused() throws {
        for time in stride(from: UInt64(2_000), through: 27_000, by: 1_000) {
            fail(user: Int(time), from: time, to: time + 1)
        }
        #expect(try #require(longest(writes: [1_000])) == (25_000, .window))
    }

    @Test("a write that is served between two refusals ends the first")
    mutating func twice() throws {
        for time: UInt64 in [1_000, 1_100, 1_200, 1_900, 2_000] { fail(user: Int(time), from: time, to: time + 1) }
        #expect(try #require(longest(writes: [1_500, 2_400])) == (200, .served))
    }

    @Test("the writes of other shards don't end the outage of one")
    mutating func shard() throws {
        for time: UInt64 in [1_000, 1_200, 1_600, 2_200, 2_500, 4_000] {
            fail(user: Int(time), from: time, to: time + 1)
        }
        #expect(try #require(longest(writes: Array(stride(from: 50, to: 30_000, by: 50)))) == (3_000, .served))
    }

    @Test("requests that a dead leader swallowed count until a later one is served, and their waits are kept apart")
    mutating func swallowed() throws {
        fail(user: 0, from: 1_000, to: 1_001)
        fail(user: 1, from: 9_000, to: 9_001)
        fail(user: 2, from: 1_200, to: 16_200)
        seen.serve(after: UInt64.milliseconds(1_400)..<UInt64.milliseconds(2_300))
        #expect(try #require(longest(writes: Array(stride(from: 2_300, to: 30_000, by: 10)))) == (1_300, .served))
        #expect(seen.outages { _, _ in 1 }.contains { $0.end == .idle && $0.nanoseconds == .seconds(15) })
    }

    @Test(
        "rare failures are an outage, unless various users have lost their connections",
        arguments: [false, true], [OperationError.disconnected, .rejected])
    mutating func scattered(isOneUser: Bool, error: OperationError) {
        for time in stride(from: UInt64(1_000), through: 3_000, by: 200) {
            fail(user: isOneUser ? 0 : Int(time), with: error, from: time, to: time + 1)
        }
        #expect(longest(writes: Array(0..<3_000))?.milliseconds == (isOneUser || error == .rejected ? 2_000 : nil))
    }

    @Test("a user that times out again and again has one outage")
    mutating func stuck() throws {
        for start in stride(from: UInt64(1_000), through: 16_000, by: 5_000) { fail(from: start, to: start + 4_990) }
        #expect(try #require(longest(writes: [25_000])).milliseconds == 15_000)
    }
}
