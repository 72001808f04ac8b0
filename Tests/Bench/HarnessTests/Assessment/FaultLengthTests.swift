import ProtocolKit
import Records
import Testing
import Tier

@testable import LoadGeneration

@Suite("A fault that begins late", .takingTurns)
struct FaultLengthTests {
    @Test(
        "keeps its length, unless the loss is small",
        arguments: [("pause leader", "resume leader"), ("kill 0", "restart"), ("partition 0|rest", "heal")],
        [(1_050, 2_000), (2_500, 3_500)] as [(UInt64, UInt64)])
    func length(fault: (String, String), milliseconds: (began: UInt64, ends: UInt64)) throws {
        var lengths = FaultLengths()
        lengths.note(try TimedFault(parsing: "1s \(fault.0)"), at: .milliseconds(milliseconds.began))
        #expect(lengths.time(of: try TimedFault(parsing: "2s \(fault.1)")) == .milliseconds(milliseconds.ends))
        #expect(lengths.time(of: try TimedFault(parsing: "2s kill 1")) == .seconds(2))
    }
}
