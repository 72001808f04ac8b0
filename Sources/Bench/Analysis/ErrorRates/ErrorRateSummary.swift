import Records
import Statistics

/// The result of a calibration: the error rates of gates of several lengths on this machine.
package struct ErrorRateSummary: Sendable {
    /// A planted delay, and its effect on a metric over the whole pool.
    package struct Effect: Sendable, Hashable {
        package var candidate: TrialPool.Arm
        package var shifts: [MetricShift]
    }

    package struct Length: Sendable, Hashable {
        package var seconds: Double
        package var blocks: Int
        /// Resampled runs on identical code.
        package var identical: GateRehearsal.Tally
        /// Resampled runs on each slowed program, from ranges of blocks that may overlap.
        package var slowed: [TrialPool.Arm: GateRehearsal.Tally]
        /// Runs on each slowed program, one per disjoint range of blocks.
        package var apart: [TrialPool.Arm: GateRehearsal.Tally]
    }

    package var subject: ErrorRateSubject
    package var options: ComparisonOptions
    package var blocks: Int
    package var sessions: Int
    /// When the first and the last block began.
    package var span: (first: String, last: String)
    /// Seconds that a gate's block of three trials takes.
    package var blockSeconds: Double
    /// The true effects, as estimated from the whole pool.
    package var effects: [Effect]
    package var lengths: [Length]
    package var gates: GateLog

    package static let slowed: [TrialPool.Arm] = [.slower5, .slower10, .tail]

    /// Draws gate runs of each length from a pool.
    ///
    /// - Parameters:
    ///   - seconds: the gates' lengths.
    ///   - runs: how many runs are drawn on identical code; a fifth as many on each slowed program.
    /// - Throws: ``ErrorRateError/nothing(_:)`` for an empty pool.
    package init(
        subject: ErrorRateSubject, pool: TrialPool, gates: GateLog, options: ComparisonOptions, seconds: [Double],
        runs: Int, folder: String
    ) throws(ErrorRateError) {
        guard let first = pool.blocks.first, let last = pool.blocks.last else { throw .nothing(folder) }
        self.subject = subject
        self.options = options
        self.gates = gates
        blocks = pool.blocks.count
        sessions = Set(pool.blocks.map(\.session)).count
        span = (first.started, last.started)
        let blockSeconds = Self.secondsOfThree(pool)
        self.blockSeconds = blockSeconds
        effects = Self.slowed.map { candidate in
            let result = GateRehearsal(pool: pool, blocks: pool.blocks.count, options: options)
                .whole(candidate, seed: 1)
            return Effect(candidate: candidate, shifts: result.cells.flatMap(\.shifts))
        }
        lengths = seconds.compactMap { length in
            // Allow time for measuring the machine's floor and for the warm-up block.
            let count = Int((length - 2) / blockSeconds) - 1
            guard count > 0 else { return nil }
            let rehearsal = GateRehearsal(pool: pool, blocks: count, options: options)
            guard !rehearsal.starts.isEmpty else { return nil }
            func each(_ draw: (TrialPool.Arm) -> GateRehearsal.Tally) -> [TrialPool.Arm: GateRehearsal.Tally] {
                Dictionary(uniqueKeysWithValues: Self.slowed.map { ($0, draw($0)) })
            }
            return Length(
                seconds: length, blocks: count, identical: rehearsal.rehearse(nil, runs: runs, seed: 1),
                slowed: each { rehearsal.rehearse($0, runs: max(1, runs / 5), seed: 2) },
                apart: each { rehearsal.rehearseApart($0, seed: 3) })
        }
    }

    /// The median duration of a pool block, scaled from its six trials to a gate's three.
    private static func secondsOfThree(_ pool: TrialPool) -> Double {
        let gaps = zip(pool.blocks, pool.blocks.dropFirst()).compactMap { block, next -> Double? in
            guard block.session == next.session, let start = WallTime(parsing: block.started),
                let end = WallTime(parsing: next.started)
            else { return nil }
            return Double(end.millisecondsSince1970 - start.millisecondsSince1970) / 1_000
        }
        let fallback = 3 * Double(pool.blocks.count)
        return max(0.001, (median(gaps) ?? fallback) * 3 / Double(TrialPool.Arm.allCases.count))
    }
}
