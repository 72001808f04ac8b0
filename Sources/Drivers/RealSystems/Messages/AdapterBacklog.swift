import Measurement

/// Keeps new requests from an adapter that still works on several which have timed out.
///
/// Each may occupy a connection of running servers, which their application needs too. So a request then needs the
/// place of one that was answered.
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
    }

    private struct State {
        var overdue = 0
        var successes = 0
        /// Nil while few requests are overdue.
        var stall: Stall?
    }

    static let mostOverdue = 4
    /// After a failover, the overdue requests may never end. So many successes write one off.
    private static let successesPerOverdue = 10
    /// The gap between two probes is this part of the stall so far, or of a second.
    private static let partsOfStall: UInt64 = 8

    private var lanes: [Lane: State] = [:]
    /// Whether a request of the load has been kept back.
    private(set) var hasWithheld = false

    mutating func admits(to lane: Lane, at now: UInt64) -> Bool {
        guard var stall = lanes[lane]?.stall else { return true }
        if stall.freePlaces > 0 {
            stall.freePlaces -= 1
        } else if now >= stall.nextProbe {
            stall.nextProbe = now + max(now - min(now, stall.start), .seconds(1)) / Self.partsOfStall
        } else {
            if lane.starts == 0 { hasWithheld = true }
            return false
        }
        lanes[lane]?.stall = stall
        return true
    }

    mutating func noteTimeout(in lane: Lane, at now: UInt64) {
        var state = lanes[lane] ?? State()
        state.overdue += 1
        if state.overdue >= Self.mostOverdue, state.stall == nil { state.stall = Stall(start: now, nextProbe: now) }
        lanes[lane] = state
    }

    mutating func noteAnswer(in lane: Lane, isLate: Bool, isSuccess: Bool) {
        guard var state = lanes[lane] else { return }
        state.stall?.freePlaces += 1
        if isSuccess { state.successes += 1 }
        if isLate || state.successes == Self.successesPerOverdue { state.overdue -= 1 }
        state.successes %= Self.successesPerOverdue
        if state.overdue < Self.mostOverdue { state.stall = nil }
        lanes[lane] = state.overdue > 0 ? state : nil
    }
}
