/// How evenly something (operations, hold time, lock opportunity) was shared among its competitors.
public struct Fairness: Sendable, Codable, Equatable {
    /// Jain, Chiu and Hawe (DEC-TR-301, 1984): (Σx)² / (n Σx²); 1 when all are equal, 1/n when one has everything.
    public let jainIndex: Double
    /// The smallest share divided by an equal share: 1 when all are equal, 0 when a competitor got nothing.
    public let minimumShare: Double
    /// The share of the better-served half: 0.5 when all are equal, towards 1 when unfair. With an odd number, half of
    /// the middle one counts.
    public let topHalfShare: Double
    /// Standard deviation divided by the mean.
    public let relativeStandardDeviation: Double

    /// The indices of these non-negative amounts, one for each competitor; nil if there are none or if all are zero.
    public init?(_ amounts: [Double]) {
        precondition(amounts.allSatisfy { $0 >= 0 && $0.isFinite }, "amounts are not negative")
        let n = Double(amounts.count)
        let sum = amounts.reduce(0, +)
        guard sum > 0 else { return nil }
        let mean = sum / n
        jainIndex = sum * sum / (n * amounts.reduce(0) { $0 + $1 * $1 })
        minimumShare = amounts.min()! / mean
        relativeStandardDeviation =
            (amounts.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / n).squareRoot() / mean
        let falling = amounts.sorted(by: >)
        let half = falling.count / 2
        let middle = falling.count % 2 == 1 ? falling[half] / 2 : 0
        topHalfShare = (falling[..<half].reduce(0, +) + middle) / sum
    }
}

/// How a lock treated its waiters.
public enum WaiterFairness {
    /// Median number of grants between a client's consecutive acquisitions (Dice, EuroSys 2015: "time to reacquire").
    ///
    /// It is the number of clients if they take turns, 1 if one keeps the lock, and nil if none had it twice.
    public static func medianToReacquire(clientsInGrantOrder clients: [Int]) -> Double? {
        guard let last = clients.max() else { return nil }
        var lastGrant = [Int](repeating: -1, count: last + 1)
        var gaps: [Int] = []
        for (index, client) in clients.enumerated() {
            if lastGrant[client] >= 0 { gaps.append(index - lastGrant[client]) }
            lastGrant[client] = index
        }
        gaps.sort()
        return gaps.isEmpty ? nil : Double(gaps[(gaps.count - 1) / 2] + gaps[gaps.count / 2]) / 2
    }

    /// Mean number of distinct clients in `window` consecutive grants (Dice's working set); nil if there are fewer
    /// grants.
    public static func meanWorkingSet(clientsInGrantOrder clients: [Int], window: Int) -> Double? {
        precondition(window > 0 && clients.allSatisfy { $0 >= 0 }, "a window of grants, clients numbered from zero")
        guard clients.count >= window, let last = clients.max() else { return nil }
        var held = [Int](repeating: 0, count: last + 1)
        var distinct = 0
        var sum = 0
        for (index, client) in clients.enumerated() {
            held[client] += 1
            if held[client] == 1 { distinct += 1 }
            if index >= window {
                held[clients[index - window]] -= 1
                if held[clients[index - window]] == 0 { distinct -= 1 }
            }
            if index >= window - 1 { sum += distinct }
        }
        return Double(sum) / Double(clients.count - window + 1)
    }
}
