import Measurement

/// Keeps new requests from an adapter that still works on several which have timed out.
///
/// Each may occupy a connection of running servers, which their application needs too. So a request then needs the
/// place of one that was answered. The few that go out beyond those become rare once they have cost connections.
struct AdapterBacklog: Sendable {
    /// Reads and writes count apart, since a server may stall only one kind.
    struct Lane: Hashable {
        let adapter: Int
        let isRead: Bool
        /// How often a further adapter has been started; zero for one of the load. Its requests end with its process.
        var starts = 0
    }

    private struct Stall {
        let start: UInt64
        /// The overdue requests may wait for a dead server, so now and then one more goes out.
        var nextProbe: UInt64
        var freePlaces = 0
        var hasSuccess = false
    }

    private struct State {
        var overdue = 0
        var successes = 0
        /// Nil while few requests are overdue.
        var stall: Stall?
    }

    static let mostOverdue = 4
    /// After a failover, the overdue requests may never end. So many successes write one off.
    private static let successesPerOverdue = (usual: 10, crowded: 1_000)
    /// The servers count as crowded when timeouts have cost them so many connections.
    private static let mostFurtherConnections = 4
    private static let countingNanoseconds = UInt64.milliseconds(100)
    /// The gap between two probes is this part of the stall so far, or of a second. At crowded servers it is all of that.
    private static let partsOfStall: UInt64 = 8

    private let countConnections: @Sendable () -> Int
    private var lanes: [Lane: State] = [:]
    /// The connections at the first of the present timeouts, and the latest count; nil if all of those have been answered.
    private var connections: (first: Int, latest: Int, time: UInt64)?
    /// Whether a request of the load has been kept back.
    private(set) var hasWithheld = false
    /// Whether that has happened at crowded servers.
    private(set) var wasCrowded = false

    init(countConnections: @escaping @Sendable () -> Int) { self.countConnections = countConnections }

    private var isCrowded: Bool { connections.map { $0.latest >= $0.first + Self.mostFurtherConnections } ?? false }

    private mutating func lookAtConnections(at now: UInt64) {
        if let time = connections?.time, now < time + Self.countingNanoseconds { return }
        let count = countConnections()
        connections = (connections?.first ?? count, count, now)
    }

    mutating func admits(to lane: Lane, at now: UInt64) -> Bool {
        guard var stall = lanes[lane]?.stall else { return true }
        if stall.freePlaces > 0 {
            stall.freePlaces -= 1
        } else if now >= stall.nextProbe {
            // After a success, further connections may be those to a new server.
            if !stall.hasSuccess { lookAtConnections(at: now) }
            let length = max(now - min(now, stall.start), .seconds(1))
            stall.nextProbe = now + (isCrowded ? length : length / Self.partsOfStall)
        } else {
            if lane.starts == 0 { hasWithheld = true }
            if lane.starts == 0, isCrowded { wasCrowded = true }
            return false
        }
        lanes[lane]?.stall = stall
        return true
    }

    mutating func noteTimeout(in lane: Lane, at now: UInt64) {
        lookAtConnections(at: now)
        var state = lanes[lane] ?? State()
        state.overdue += 1
        if state.overdue >= Self.mostOverdue, state.stall == nil { state.stall = Stall(start: now, nextProbe: now) }
        lanes[lane] = state
    }

    mutating func noteAnswer(in lane: Lane, isLate: Bool, isSuccess: Bool) {
        guard var state = lanes[lane] else { return }
        state.stall?.freePlaces += 1
        if isSuccess {
            state.successes += 1
            state.stall?.hasSuccess = true
        }
        let writesOff =
            state.successes >= (isCrowded ? Self.successesPerOverdue.crowded : Self.successesPerOverdue.usual)
        if writesOff { state.successes = 0 }
        if isLate || writesOff { state.overdue -= 1 }
        if state.overdue < Self.mostOverdue { state.stall = nil }
        lanes[lane] = state.overdue > 0 ? state : nil
        // A request that was written off may still have its connection.
        if isLate, lanes.isEmpty { connections = nil }
    }
}
