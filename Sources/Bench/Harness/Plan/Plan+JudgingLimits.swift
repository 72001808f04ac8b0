import LoadGeneration
import Records

extension Plan {
    /// Returns a warning for each trial whose history may outgrow the memory, saying how long it can be judged.
    ///
    /// - Parameters:
    ///   - keepsWhole: whether histories are exported, and so can't be judged in pieces.
    ///   - room: how many operations of a trial memory has room for.
    package func judgingLimits(
        catalogue: SystemCatalogue, keepsWhole: Bool = false, room: ((PlannedTrial) -> Int)? = nil
    ) throws -> [String] {
        var limits: [String] = []
        for trial in trials where trial.isJudged && trial.subject.hasConnections {
            guard let judging = try catalogue.resolve(trial).judging else { continue }
            let settles = trial.canRest && judging.canSettle(trial.workload)
            if settles, !keepsWhole { continue }
            let limit = trial.judgingLimit(operations: (room ?? HistoryBound.room(for:))(trial)).map {
                $0 + "; shorten --duration" + (settles ? ", or leave out --histories" : "")
            }
            if let limit, !limits.contains(limit) { limits.append(limit) }
        }
        return limits
    }
}

extension PlannedTrial {
    /// The assumed maximum rate of a closed loop, in operations per second.
    private static let highestRate = 1_000_000.0

    /// A sentence on how long the trial can be judged; nil if that is longer than its window.
    fileprivate func judgingLimit(operations: Int) -> String? {
        if let requests, requests < operations { return nil }
        if case .trace = arrival, offeredPerSecond == nil { return nil }
        // The simulator's limit of steps comes first.
        if runsInSimulator, offeredPerSecond == nil { return nil }
        let rate = offeredPerSecond ?? Self.highestRate
        let nanoseconds = UInt64(min(1e18, Double(operations) / rate * 1e9))
        guard nanoseconds < windowNanoseconds else { return nil }
        let time = Quantity.describe(nanoseconds: nanoseconds)
        let count = operations < 10_000_000 ? "\(operations)" : "\(operations / 1_000_000) million"
        return
            "\(variant): the verdict is unknown after \(count) operations, which fill the memory. That takes \(time) "
            + (offeredPerSecond == nil ? "at a million a second" : "at this rate")
    }
}
