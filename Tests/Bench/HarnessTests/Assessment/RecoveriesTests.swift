import ProtocolKit
import Testing

@testable import LoadGeneration

@Suite("The recoveries that a dead node hides")
struct RecoveriesTests {
    private func gap(_ faults: [String], seenCrashes: [Int] = [], unread: Set<Int> = []) throws -> String? {
        let strikes = try faults.map { Strike(time: 1, fault: try Fault(parsing: $0)) }
        let crashes = seenCrashes.map { FaultTimes.Crash(of: $0, in: 1...1) }
        return Recoveries(of: strikes, nodes: 3, seenCrashes: crashes, unread: unread).gap
    }

    @Test(
        "the only node that had to catch up must be there at the end",
        arguments: [
            ["kill 0", "restart 0"], ["pause 0", "resume 0"], ["partition 0|rest", "heal"],
            ["partition 1,2|rest", "heal"], ["one-way 1>0", "heal"], ["partition 0|rest", "partition 1|rest"],
        ])
    func hidden(earlier: [String]) throws {
        #expect(try gap(earlier + ["kill 0"])?.hasPrefix("node 0 was down") == true)
        #expect(try gap(earlier + ["kill 0", "restart 0"]) == nil)
    }

    @Test(
        "a node may stay down if it never had to, or if another shows the same",
        arguments: [
            ["kill 0"], ["kill 1", "restart 1", "kill 0"], ["partition 2|rest", "heal", "kill 0"],
            ["partition 0|rest", "kill 0", "heal"], ["pause 0", "kill 0", "resume 0"],
        ])
    func shown(faults: [String]) throws {
        #expect(try gap(faults) == nil)
    }

    @Test("commands that kill a node twice hide its recovery too")
    func commands() throws {
        #expect(try gap([], seenCrashes: [0, 0], unread: [0]) != nil)
        #expect(try gap([], seenCrashes: [0, 0]) == nil)
        #expect(try gap([], seenCrashes: [1, 0], unread: [0]) == nil)
    }
}
