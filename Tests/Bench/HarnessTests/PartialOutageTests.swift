import ProtocolKit
import Records
import Testing

@testable import LoadGeneration

@Suite("Outages of some operations")
struct PartialOutageTests {
    private var seen = PartialOutages()

    private mutating func fail(user: Int = 0, from: UInt64, to: UInt64) {
        seen.fail(user: user, after: UInt64.milliseconds(from)..<UInt64.milliseconds(to), interval: .milliseconds(5))
    }

    private var longest: (milliseconds: UInt64, end: OutageRecord.End)? {
        seen.outages(windowNanoseconds: .seconds(30)).max { $0.nanoseconds < $1.nanoseconds }.map {
            ($0.nanoseconds / 1_000_000, $0.end)
        }
    }

    @Test("writes that are refused to the end are one outage that hasn't ended")
    mutating func refused() throws {
        for time in stride(from: UInt64(2_000), through: 29_900, by: 100) {
            fail(user: Int(time % 7), from: time, to: time + 1)
        }
        #expect(try #require(longest) == (27_900, .window))
    }

    @Test("requests that a dead leader swallowed count until a later one is served, however late they fail")
    mutating func swallowed() throws {
        fail(user: 0, from: 1_000, to: 1_001)
        fail(user: 1, from: 9_000, to: 9_001)
        fail(user: 2, from: 1_200, to: 16_200)
        seen.serve(after: UInt64.milliseconds(1_210)..<UInt64.milliseconds(2_300))
        #expect(try #require(longest) == (1_300, .served))
    }

    @Test("a user that times out again and again has one outage")
    mutating func stuck() throws {
        for start in stride(from: UInt64(1_000), through: 16_000, by: 5_000) { fail(from: start, to: start + 4_990) }
        #expect(try #require(longest) == (15_000, .served))
    }
}
