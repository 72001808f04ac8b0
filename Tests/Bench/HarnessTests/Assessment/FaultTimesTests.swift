import ProtocolKit
import Testing

@testable import LoadGeneration

@Suite("The times in which faults could cost replicas a write")
struct FaultTimesTests {
    private let a = NodeID(0)
    private let b = NodeID(1)

    private func times(_ faults: [Fault?]) -> FaultTimes {
        FaultTimes(of: faults.enumerated().map { Strike(time: UInt64($0 + 1), fault: $1) })
    }

    @Test("there is calm between two faults, and only a kill is a crash")
    func calm() {
        let both = times([.kill(a), .kill(b), .restart(a), .restart(b), .pause(a), .resume(a)])
        #expect(both.disturbances == [1...4, 5...6])
        #expect(both.crashes == [.init(of: 0, in: 1...1), .init(of: 1, in: 2...2)])
    }

    @Test("a cut that stays lasts for ever, and a node that stays dead disturbs no longer")
    func open() {
        #expect(times([.partition([a], clients: [])]) == FaultTimes(disturbances: [1...UInt64.max]))
        #expect(times([.kill(a)]).disturbances == [1...1])
    }

    @Test("a command, a slow disk and a client's fault are no crashes")
    func others() {
        #expect(times([nil]) == FaultTimes(firstCommand: 1))
        #expect(times([.slowDisk(a, factor: 2), .client(0, .kill)]).crashes.isEmpty)
    }

    @Test("a loss of power lasts until its node is dead")
    func slowDeath() throws {
        let strike = Strike(time: 1, fault: try Fault(parsing: "power-off 1"), deathTime: 9)
        #expect(FaultTimes(of: [strike]).crashes == [.init(of: 1, in: 1...9)])
    }
}
