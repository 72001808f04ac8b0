import Testing

@testable import RealSystems

@Suite("An adapter of running servers that has stalled")
struct AdapterBacklogTests {
    private static let writes = AdapterBacklog.Lane(adapter: 0, isRead: false)

    private static var stalled: AdapterBacklog {
        var backlog = AdapterBacklog(probeNanoseconds: 100)
        for _ in 0..<AdapterBacklog.mostOverdue { backlog.noteTimeout(in: writes) }
        _ = backlog.admits(to: writes, at: 0)
        return backlog
    }

    @Test("it gets one request for each timeout, and the other lanes get all")
    func probes() {
        var backlog = Self.stalled
        backlog.noteSuccess(in: AdapterBacklog.Lane(adapter: 0, isRead: true))
        let admitted = (1...300).filter { backlog.admits(to: Self.writes, at: $0) }
        #expect(admitted == [100, 200, 300])
        let isOtherServed = backlog.admits(to: AdapterBacklog.Lane(adapter: 1, isRead: false), at: 301)
        #expect(isOtherServed)
    }

    @Test("a late answer or a success lets requests go out at once", arguments: [false, true])
    func recovery(isLate: Bool) {
        var backlog = Self.stalled
        if isLate { backlog.noteLateAnswer(in: Self.writes) } else { backlog.noteSuccess(in: Self.writes) }
        let admitted = (1...3).filter { backlog.admits(to: Self.writes, at: $0) }
        #expect(admitted == [1, 2, 3])
    }
}
