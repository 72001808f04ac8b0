import Measurement

/// Measures how much of the users' demand was met in time, in each period between faults and on each side.
///
/// During an outage one client waits for its answer, another fails at once and tries again, and a third is told that
/// its transaction aborted. Counting operations would rank the three by their habits, so they are counted alike:
///
/// - In a closed loop a user waits from the start of an operation until it is next served. The wait is unmet demand if
///   an operation failed in it, or if it is longer than the patience. Demand is the users' time.
/// - In an open loop demand is operations. One is unmet if it failed or took longer than the patience, or if it was
///   declined and its side wasn't served within the patience afterwards. A release is no demand, since only a lock that
///   was granted has one.
///
/// The patience is four times the 99th percentile of the waits before the first fault. On long links all waits are
/// alike, and a whole election would fit into that. So it is at most the longest of these waits and two median ones. It is
/// at least 50 ms, and ten round trips if the first fault comes before there are waits to go by. The waits of the warm-up
/// include the search for a leader, so they count only if the window has too few. A wait for the holds of a lock's
/// other users is within the patience, unless ``LockStalls`` shows that it had another cause.
struct DemandLedger {
    private struct Cell {
        var demand: UInt64 = 0
        var unmet: UInt64 = 0
        /// Declined operations of an open loop since the side was last served.
        var declined: UInt64 = 0
    }

    private struct Wait {
        var since: UInt64?
        var hasFailed = false
    }

    private static let leastPatience: UInt64 = 50_000_000
    private static let enoughWaits: UInt64 = 50

    private let isClosed: Bool
    private let roundTrip: UInt64
    /// The time in which all users of a lock hold it once.
    private let holds: UInt64
    /// The side of each user.
    private let sides: [Int]
    private let sideCount: Int
    /// By user in a closed loop, and by side in an open one.
    private var waits: [Wait]
    private var usualWaits = LatencyHistogram()
    private var windowWaits = LatencyHistogram()
    /// Nil before the first fault.
    private var patience: UInt64?
    /// Nil unless holds are long enough to hide a stall.
    private var stalls: LockStalls?
    private var starts: [UInt64] = []
    /// By period, then by side.
    private var cells: [Cell] = []

    init(isClosed: Bool, sideOfUser sides: [Int], sideCount: Int, roundTrip: UInt64, holds: UInt64 = 0) {
        (self.isClosed, self.roundTrip, self.holds) = (isClosed, roundTrip, holds)
        self.sides = sides
        self.sideCount = sideCount
        waits = Array(repeating: Wait(), count: isClosed ? sides.count : sideCount)
        let least = max(Self.leastPatience, 10 * roundTrip)
        if holds > least { stalls = LockStalls(leastPatienceNanoseconds: least) }
    }

    /// Records the end of a lock's release, and returns whether it shows a stall.
    mutating func noteRelease(user: Int, intended: UInt64, at now: UInt64) -> Bool {
        let (side, isAfterFault) = (sides[user], patience != nil)
        return stalls?.noteRelease((side, min(intended, now)..<now), isAfterFault: isAfterFault) ?? false
    }

    /// Begins a period: the first one with the window, each later one with a fault.
    mutating func beginPeriod(at time: UInt64) {
        if starts.count == 1 { patience = max(Self.leastPatience, usualPatience, holds) }
        starts.append(time)
        cells += Array(repeating: Cell(), count: sideCount)
    }

    /// Records the end of an operation. One that has neither failed nor served its user was declined.
    mutating func ended(
        user: Int, isServed: Bool, hasFailed: Bool, isFollowUp: Bool = false, intended: UInt64, at now: UInt64,
        windowEnd: UInt64
    ) {
        let party = isClosed ? user : sides[user]
        if isClosed {
            waits[party].since = waits[party].since ?? intended
            if hasFailed { waits[party].hasFailed = true }
        } else {
            let isUnmet = hasFailed || isLate(now &- intended)
            if isServed, patience == nil { noteUsualWait(from: intended, to: now) }
            if intended < windowEnd, var period = starts.lastIndex(where: { $0 <= intended }) {
                // An operation that the first fault caught in flight is part of that fault's cost.
                if isUnmet { period = max(period, min(1, starts.count - 1)) }
                let place = period * sideCount + party
                if !isUnmet, isServed, period > 0 { stalls?.excuse((party, min(intended, now)..<now)) }
                if !isFollowUp { noteDemand(of: party, in: place, isUnmet: isUnmet, isServed: isServed, at: intended) }
            }
        }
        if isServed { endWait(of: party, at: now, windowEnd: windowEnd) }
    }

    private mutating func noteDemand(of party: Int, in place: Int, isUnmet: Bool, isServed: Bool, at intended: UInt64) {
        cells[place].demand += 1
        if isUnmet {
            cells[place].unmet += 1
        } else if !isServed {
            cells[place].declined += 1
            waits[party].since = waits[party].since ?? intended
        }
    }

    /// The demand and its unmet part, by period and then by side.
    mutating func finish(windowEnd: UInt64) -> [(demand: UInt64, unmet: UInt64)] {
        for party in waits.indices { endWait(of: party, at: windowEnd, windowEnd: windowEnd) }
        for (side, time) in stalls.take()?.unexcused ?? [] {
            for period in starts.indices.dropFirst() {
                // An operation of an open loop counts once, in the period of its start.
                let end = isClosed ? min(time.upperBound, windowEnd) : time.lowerBound + 1
                cells[period * sideCount + side].unmet &+= overlap(time.lowerBound, end, withPeriod: period)
            }
        }
        let users = (0..<sideCount).map { side in UInt64(sides.count { $0 == side }) }
        return cells.indices.map { place in
            let length = overlap(0, windowEnd, withPeriod: place / sideCount)
            return (isClosed ? length &* users[place % sideCount] : cells[place].demand, cells[place].unmet)
        }
    }

    private mutating func noteUsualWait(from start: UInt64, to end: UInt64) {
        usualWaits.record(end &- min(end, start))
        if let windowStart = starts.first, start >= windowStart { windowWaits.record(end &- min(end, start)) }
    }

    private var usualPatience: UInt64 {
        let usualWaits = windowWaits.totalCount >= Self.enoughWaits ? windowWaits : usualWaits
        guard let usual = usualWaits.values(atPercentiles: [50, 99, 100]) else { return 10 * roundTrip }
        let patience = min(4 * usual[1], usual[2] + 2 * usual[0])
        // The first operations to end are the fastest.
        return usualWaits.totalCount < UInt64(waits.count) ? max(patience, 10 * roundTrip) : patience
    }

    private func isLate(_ wait: UInt64) -> Bool { patience.map { wait > $0 } ?? false }

    mutating func endWait(of party: Int, at now: UInt64, windowEnd: UInt64) {
        guard let since = waits[party].since else { return }
        let length = now &- min(now, since)
        if patience == nil { noteUsualWait(from: since, to: now) }
        let isUnmet = waits[party].hasFailed || isLate(length)
        waits[party] = Wait()
        if isClosed, !isUnmet, patience != nil, case let side = sides[party] {
            stalls?.excuse((side, now - length..<now))
        }
        guard isUnmet || !isClosed else { return }
        for period in starts.indices {
            let place = period * sideCount + (isClosed ? sides[party] : party)
            if isUnmet {
                cells[place].unmet &+=
                    isClosed ? overlap(since, min(now, windowEnd), withPeriod: period) : cells[place].declined
            }
            cells[place].declined = 0
        }
    }

    /// The length of the part of a time span that lies in a period.
    private func overlap(_ from: UInt64, _ to: UInt64, withPeriod period: Int) -> UInt64 {
        let end = min(to, period + 1 < starts.count ? starts[period + 1] : .max)
        return end - min(end, max(from, starts[period]))
    }
}
