import Measurement
import Testing

@testable import RealSystems

@Suite("An adapter of running servers that has stalled")
struct AdapterBacklogTests {
    private static let writes = AdapterBacklog.Lane(adapter: 0, isRead: false)

    private static var stalled: AdapterBacklog {
        var backlog = AdapterBacklog { 16 }
        for _ in 0..<16 { backlog.noteTimeout(in: writes, at: 0) }
        _ = backlog.admits(to: writes, at: 0)
        return backlog
    }

    @Test("a minute's stall adds few requests, and its end shows soon")
    func probes() {
        var backlog = Self.stalled
        let admitted = (1...60_000).filter { backlog.admits(to: Self.writes, at: .milliseconds($0)) }
        #expect((30...50).contains(admitted.count) && backlog.hasWithheld)
        #expect(zip(admitted, admitted.dropFirst()).allSatisfy { $1 - $0 <= max($0, 1_000) / 8 + 1 })
        let isOtherServed = backlog.admits(to: AdapterBacklog.Lane(adapter: 0, isRead: true), at: 1)
        #expect(isOtherServed)
    }

    @Test("a server that keeps a connection for each request gets few more", arguments: [0, 100])
    func crowdedServer(successesPerStall: Int) {
        let connections = Guarded(16)
        var backlog = AdapterBacklog { connections.value }
        var timeouts = Array(repeating: UInt64(0), count: 16)
        var successes = 0
        for time in UInt64(0)..<60_000 {
            while timeouts.first == time {
                timeouts.removeFirst()
                backlog.noteTimeout(in: Self.writes, at: .milliseconds(time))
            }
            guard timeouts.count < 16, backlog.admits(to: Self.writes, at: .milliseconds(time)) else { continue }
            if successes < successesPerStall {
                successes += 1
                backlog.noteAnswer(in: Self.writes, isLate: false, isSuccess: true)
            } else {
                successes = 0
                connections.update { $0 += 1 }
                timeouts.append(time + 1_000)
            }
        }
        #expect(connections.value - 16 <= (successesPerStall == 0 ? 12 : 24) && backlog.wasCrowded)
    }

    @Test("a further adapter that was stopped causes no warning, and its successor begins afresh")
    func furtherAdapter() {
        var backlog = AdapterBacklog { 16 }
        var lane = AdapterBacklog.Lane(adapter: 3, isRead: false, starts: 1)
        for _ in 0..<16 { backlog.noteTimeout(in: lane, at: 0) }
        #expect((1...3).filter { backlog.admits(to: lane, at: $0) } == [1])
        lane.starts = 2
        #expect((1...3).filter { backlog.admits(to: lane, at: $0) } == [1, 2, 3])
        #expect(!backlog.hasWithheld)
    }

    @Test("a success at another shard frees only its own place")
    func shard() {
        var backlog = Self.stalled
        backlog.noteAnswer(in: Self.writes, isLate: false, isSuccess: true)
        let admitted = (1...3).filter { backlog.admits(to: Self.writes, at: $0) }
        #expect(admitted == [1])
    }

    @Test("late answers or many successes end the stall", arguments: [false, true])
    func recovery(isLate: Bool) {
        var backlog = Self.stalled
        for _ in 0..<(isLate ? 13 : 130) { backlog.noteAnswer(in: Self.writes, isLate: isLate, isSuccess: !isLate) }
        let admitted = (1...500).filter { backlog.admits(to: Self.writes, at: $0) }
        #expect(admitted.count == 500)
    }
}
