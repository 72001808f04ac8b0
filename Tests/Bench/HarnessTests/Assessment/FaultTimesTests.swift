import ProtocolKit
import Testing

@testable import LoadGeneration

@Suite("The times in which faults could cost replicas a write")
struct FaultTimesTests {
    private let a = NodeID(0)
    private let b = NodeID(1)

    private func times(_ faults: [Fault?]) -> FaultTimes {
        FaultTimes(of: faults.enumerated().map { Strike(time: UInt64($0 + 1), fault: $1) }, nodes: 3)
    }

    @Test("there is calm between two faults, and only a kill is a crash")
    func calm() {
        let both = times([.kill(a), .kill(b), .restart(a), .restart(b), .pause(a), .resume(a)])
        #expect(both.disturbances == [1...2, 2...3, 3...4, 5...6])
        #expect(both.crashes == [.init(of: 0, in: 1...1), .init(of: 1, in: 2...2)])
    }

    @Test("a cut that stays lasts for ever, and a node that stays dead disturbs no longer")
    func open() {
        #expect(times([.partition([a], clients: [])]).disturbances == [1...UInt64.max])
        #expect(times([.kill(a)]).disturbances == [1...1])
    }

    @Test("a command, a slow disk and a client's fault hinder nothing")
    func others() {
        #expect(times([nil]) == FaultTimes(firstCommand: 1))
        #expect(times([.slowDisk(a, factor: 2), .client(0, .kill)]) == FaultTimes())
    }

    @Test("short stretches of calm add up")
    func sum() {
        let faults = FaultTimes(disturbances: [10...20, 30...40, 50...UInt64.max])
        #expect(faults.hasCalm(of: 24, from: 5, to: 60))
        #expect(!faults.hasCalm(of: 25, from: 5, to: 60))
    }

    @Test("a node can pass its writes on as long as it reaches one peer")
    func isolation() {
        let faults = times([.partition([a], clients: []), .pause(b), .heal])
        #expect(faults.isolations == [0: [1...2, 2...3], 1: [2...3, 3...UInt64.max], 2: [2...3]])
        #expect(faults.hasCalm(of: 7, from: 1, to: 10, at: 2))
        #expect(!faults.hasCalm(of: 0, from: 1, to: 10))
        #expect(times([.oneWay(from: [a], to: [b, NodeID(2)])]).isolations == [0: [1...UInt64.max]])
    }

    @Test("a delay that stays only lengthens the time that a write needs")
    func delay() {
        let faults = times([.delay(from: a, to: b, nanoseconds: 5)])
        #expect(faults.hasCalm(of: 100, from: 1, to: 200))
        #expect(!faults.hasCalm(of: 100, from: 1, to: 120))
    }

    @Test(
        "a delay costs only the time until its last message has arrived",
        arguments: [Fault.heal, .delay(from: NodeID(0), to: NodeID(1), nanoseconds: 0)])
    func endedDelay(ending: Fault) {
        let strikes = [
            Strike(time: 100, fault: .delay(from: a, to: b, nanoseconds: 50)), Strike(time: 110, fault: ending),
        ]
        let faults = FaultTimes(of: strikes, nodes: 3)
        #expect(faults.hasCalm(of: 98, from: 1, to: 100))
        #expect(faults.hasCalm(of: 39, from: 160, to: 200))
        #expect(faults.hasCalm(of: 139, from: 0, to: 200))
        #expect(!faults.hasCalm(of: 140, from: 0, to: 200))
    }

    @Test("time under both a delay and another fault is lost once")
    func delayDuringPause() {
        var faults = FaultTimes(disturbances: [10...40])
        faults.delays = [.init(of: 20, in: 20...50), .init(of: 20, in: 30...60)]
        #expect(faults.hasCalm(of: 49, from: 0, to: 100))
        #expect(!faults.hasCalm(of: 50, from: 0, to: 100))
    }

    @Test("a loss of power lasts until its node is dead")
    func slowDeath() throws {
        let strike = Strike(time: 1, fault: try Fault(parsing: "power-off 1"), deathTime: 9)
        #expect(FaultTimes(of: [strike], nodes: 3).crashes == [.init(of: 1, in: 1...9)])
    }
}
