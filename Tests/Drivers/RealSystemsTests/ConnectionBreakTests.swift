import ProtocolKit
import Testing

@testable import RealSystems

@Suite("The faults that explain half of a body")
struct ConnectionBreakTests {
    @Test(
        "only the requests that a kill or a cut may have met are excused",
        arguments: [
            (["pause c0", "resume c0"], [false, false, false]),
            (["kill 0", "restart 0"], [true, false, false]), (["pause 0", "resume 0"], [false, false, false]),
            (["partition 0|rest", "heal"], [true, true, false]), (["partition 0|rest", "kill 0"], [true, true, true]),
        ])
    func excuse(faults: [String], expected: [Bool]) throws {
        var breaks = ConnectionBreaks()
        for (time, text) in zip([UInt64.seconds(2), .seconds(4)], faults) {
            let fault = try Fault(parsing: text)
            breaks.expect(fault)
            breaks.note(fault, at: time)
        }
        #expect([1, 3, 5].map { breaks.mayHaveMetRequest(since: .seconds($0)) } == expected)
    }

    @Test("a command explains one break at each node, and none before it")
    func command() {
        var breaks = ConnectionBreaks()
        func explains(node: Int, since start: UInt64, at end: UInt64) -> Bool {
            breaks.explainsEnd(at: node, ofRequestSince: .milliseconds(start), at: .milliseconds(end))
        }
        #expect(!explains(node: 0, since: 100, at: 101))
        breaks.expectCommand()
        #expect(explains(node: 0, since: 1_000, at: 1_001) && explains(node: 0, since: 999, at: 1_002))
        #expect(explains(node: 1, since: 2_000, at: 2_001))
        #expect(!explains(node: 0, since: 2_000, at: 2_001))
    }

    @Test("a client may notice a kill before it is complete")
    func killUnderWay() throws {
        var breaks = ConnectionBreaks()
        breaks.expect(try Fault(parsing: "kill 0"))
        #expect(breaks.mayHaveMetRequest(since: .seconds(1)))
    }
}
