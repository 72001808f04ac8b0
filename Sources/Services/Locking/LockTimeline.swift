import Verification

/// The certain holds of all locks, ordered by lock and then by grant. It counts the occasions on which a wrong service
/// would have been caught.
struct LockTimeline {
    private let holds: [LockHoldRecord]
    /// For each hold, the latest end of it and the earlier holds of its lock: of all, and of the exclusive ones. Empty
    /// holds are left out.
    private var latestEnds: [(any: UInt64, exclusive: UInt64)] = []

    init(_ all: some Sequence<LockHoldRecord>) {
        holds = all.filter(\.isCertain).sorted {
            ($0.lock, $0.granted, $0.released) < ($1.lock, $1.granted, $1.released)
        }
        latestEnds.reserveCapacity(holds.count)
        var ends = (any: UInt64(0), exclusive: UInt64(0))
        for (place, hold) in holds.enumerated() {
            if place > 0, holds[place - 1].lock != hold.lock { ends = (0, 0) }
            if hold.released > hold.granted {
                ends.any = max(ends.any, hold.released)
                if !hold.isShared { ends.exclusive = max(ends.exclusive, hold.released) }
            }
            latestEnds.append(ends)
        }
    }

    /// The number of holds that have a length. Two empty holds never overlap.
    var lastingHolds: Int { holds.count { $0.released > $0.granted } }

    /// The number of requests that met a held lock so that a wrong grant would have shown. Either a grant at once would
    /// have overlapped an earlier hold, or the request waited for the end of a hold that outlasted a round trip.
    ///
    /// - Parameter roundTrip: the shortest time in which the service has answered, in nanoseconds.
    func collisions(roundTrip: UInt64, refusals: some Sequence<LockRefusalRecord>) -> Int {
        var count = refusals.count { isHeld($0.lock, from: $0.received, to: $0.received, among: holds.count) }
        for (place, hold) in holds.enumerated() {
            let start = min(hold.requested + min(roundTrip, hold.granted), hold.granted)
            let end = start + (hold.released - hold.granted)
            if isHeld(hold.lock, from: start, to: end, among: place, exclusively: hold.isShared) {
                count += 1
            } else if place > 0, holds[place - 1].keepsOut(hold, from: start, longerThan: roundTrip) {
                count += 1
            }
        }
        return count
    }

    /// Whether one of the first `count` holds began before `end` and ended after `start`.
    private func isHeld(
        _ lock: UInt32, from start: UInt64, to end: UInt64, among count: Int, exclusively: Bool = false
    ) -> Bool {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if (holds[middle].lock, holds[middle].granted) < (lock, end) { low = middle + 1 } else { high = middle }
        }
        guard low > 0, holds[low - 1].lock == lock else { return false }
        return (exclusively ? latestEnds[low - 1].exclusive : latestEnds[low - 1].any) > start
    }

    /// The number of releases at which the next holder and a user of another client were waiting, so that the service
    /// had to choose. A client may send its own users' requests one after the other.
    var choices: Int {
        var count = 0
        /// The earliest request among the holds after the next one, and the earliest of any other client.
        var first = (requested: UInt64.max, client: UInt32.max)
        var second = UInt64.max
        for place in holds.indices.dropFirst().reversed() {
            let (former, next) = (holds[place - 1], holds[place])
            guard former.lock == next.lock else {
                (first, second) = ((.max, .max), .max)
                continue
            }
            let rival = first.client == next.client ? second : first.requested
            if max(next.requested, rival) < former.released, !(former.isShared && next.isShared) { count += 1 }
            if next.requested < first.requested {
                if next.client != first.client { second = first.requested }
                first = (next.requested, next.client)
            } else if next.client != first.client {
                second = min(second, next.requested)
            }
        }
        return count
    }

    /// The number of grants with the arrival number of the grant before them. Such numbers show no order.
    var repeatedArrivals: Int { zip(holds, holds.dropFirst()).count { $0.lock == $1.lock && $0.arrival == $1.arrival } }

    /// Compares each token with those of the holds that had ended before its grant. Shared holds aren't compared with
    /// each other.
    ///
    /// - Parameter earlier: holds that ended before all of these.
    /// - Returns: the number of tokens that were compared, and the first one that didn't rise.
    func compareTokens(after earlier: some Sequence<LockHoldRecord>) -> (compared: Int, regression: Counterexample?) {
        let before = Dictionary(earlier.map { ($0.lock, $0) }) { $0.token < $1.token ? $1 : $0 }
        var lock: UInt32?
        var compared = 0
        var regression: Counterexample?
        var highest: (any: LockHoldRecord?, exclusive: LockHoldRecord?)
        for hold in holds {
            if lock != hold.lock {
                lock = hold.lock
                let former = before[hold.lock]
                highest = (former, former?.isShared == false ? former : nil)
            }
            if let former = hold.isShared ? highest.exclusive : highest.any, former.granted < hold.granted,
                former.released <= hold.granted
            {
                compared += 1
                if former.token >= hold.token, regression == nil {
                    regression = Counterexample(
                        summary: "fencing: lock \(hold.lock) was granted with token \(hold.token) "
                            + "after token \(former.token), but tokens must grow",
                        events: [former.event, hold.event.asOffender])
                }
            }
            if highest.any.map({ $0.token < hold.token }) ?? true { highest.any = hold }
            if !hold.isShared, highest.exclusive.map({ $0.token < hold.token }) ?? true { highest.exclusive = hold }
        }
        return (compared, regression)
    }
}

extension LockHoldRecord {
    /// Whether this hold excluded the next one for longer than `nanoseconds` after `start`.
    fileprivate func keepsOut(_ next: LockHoldRecord, from start: UInt64, longerThan nanoseconds: UInt64) -> Bool {
        lock == next.lock && !(isShared && next.isShared) && released - min(released, max(granted, start)) > nanoseconds
    }

    fileprivate var event: Counterexample.Event {
        Counterexample.Event(
            actor: "client \(user)", label: "holds lock \(lock) token \(token)", startNanoseconds: granted,
            endNanoseconds: released)
    }
}
