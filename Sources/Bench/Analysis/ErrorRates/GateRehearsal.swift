import Records
import Statistics
import Workload

/// Resamples gate runs from a pool and judges them like real ones, using contiguous blocks to preserve drift.
///
/// A run on identical code randomly assigns each block's three unchanged trials to A, the control and B. The trials are
/// exchangeable, so runs over one range of blocks are independent given its noise. A run on slower code uses two
/// unchanged trials and the slowed one. Such runs share the slowed trials, so they are independent only if their ranges
/// are disjoint.
package struct GateRehearsal: Sendable {
    package var pool: TrialPool
    package var blocks: Int
    package var options: ComparisonOptions

    package init(pool: TrialPool, blocks: Int, options: ComparisonOptions) {
        precondition(blocks > 0, "a gate run has blocks")
        self.pool = pool
        self.blocks = blocks
        self.options = options
    }

    /// The number of runs with each verdict.
    package struct Tally: Sendable, Hashable, Codable {
        package var counts: [ComparisonVerdict: Int] = [:]
        package var runs: Int { counts.values.reduce(0, +) }

        package init() {}

        package subscript(verdict: ComparisonVerdict) -> Int { counts[verdict] ?? 0 }

        package mutating func count(_ verdict: ComparisonVerdict) { counts[verdict, default: 0] += 1 }

        /// The fraction of runs with a verdict, and its exact binomial interval (Clopper and Pearson 1934).
        package func share(_ verdict: ComparisonVerdict, level: Double = 0.95) -> (share: Double, ConfidenceInterval)? {
            guard runs > 0 else { return nil }
            return (
                Double(self[verdict]) / Double(runs),
                binomialInterval(successes: self[verdict], trials: runs, level: level)
            )
        }
    }

    /// The start indices of all ranges of `blocks` blocks within one session.
    package var starts: [Int] {
        guard pool.blocks.count >= blocks else { return [] }
        return (0...(pool.blocks.count - blocks)).filter {
            pool.blocks[$0].session == pool.blocks[$0 + blocks - 1].session
        }
    }

    /// The start indices of non-overlapping ranges.
    package var disjointStarts: [Int] {
        var end = 0
        return starts.filter { start in
            guard start >= end else { return false }
            end = start + blocks
            return true
        }
    }

    /// Draws runs from randomly chosen ranges.
    ///
    /// - Parameter candidate: the arm used as B, or nil for identical code.
    package func rehearse(_ candidate: TrialPool.Arm?, runs: Int, seed: UInt64) -> Tally {
        let starts = starts
        var tally = Tally()
        guard !starts.isEmpty else { return tally }
        var generator = SeededGenerator(seed: seed)
        for _ in 0..<runs {
            tally.count(run(candidate, from: starts[generator.below(starts.count)], &generator).verdict)
        }
        return tally
    }

    /// Draws one run from each non-overlapping range.
    package func rehearseApart(_ candidate: TrialPool.Arm?, seed: UInt64) -> Tally {
        var tally = Tally()
        var generator = SeededGenerator(seed: seed)
        for start in disjointStarts { tally.count(run(candidate, from: start, &generator).verdict) }
        return tally
    }

    /// Compares a candidate over all blocks of the pool, across sessions.
    package func whole(_ candidate: TrialPool.Arm, seed: UInt64) -> ComparisonOutcome {
        var generator = SeededGenerator(seed: seed)
        var options = options
        options.isSequential = false
        return GateRehearsal(pool: pool, blocks: pool.blocks.count, options: options).run(
            candidate, from: 0, &generator)
    }

    func run(
        _ candidate: TrialPool.Arm?, from start: Int, _ generator: inout SeededGenerator
    ) -> ComparisonOutcome {
        var sides: [PairedPlace.Arm: [TrialPool.Trial]] = [:]
        for block in pool.blocks[start..<(start + blocks)] {
            var same = TrialPool.Arm.same
            generator.shuffle(&same)
            let roles: [(PairedPlace.Arm, TrialPool.Arm)] = [
                (.a, same[0]), (.control, same[1]), (.b, candidate ?? same[2]),
            ]
            for (role, arm) in roles {
                if let trial = block.trials[arm] { sides[role, default: []].append(trial) }
            }
        }
        return Comparison.paired(metrics: pool.metrics, sides: sides, options: options)
    }
}

extension Comparison {
    /// Compares rows of a pool, block by block, as ``paired(_:options:)`` compares records.
    static func paired(
        metrics: [ComparedMetric], sides: [PairedPlace.Arm: [TrialPool.Trial]], options: ComparisonOptions
    ) -> ComparisonOutcome {
        let whole = family(metrics: metrics, sides: sides, options: options)
        let looks = options.isSequential ? whole.judge.looks.looks(upTo: sides[.a]?.count ?? 0) : []
        let early = looks.lazy.map { count in
            family(metrics: metrics, sides: sides.mapValues { Array($0.prefix(count)) }, options: options)
        }
        let last = early.first(where: \.isDecided) ?? whole
        return ComparisonOutcome(
            a: "A", b: "B", isPaired: true, options: options, cells: last.judged(), notes: [],
            violations: last.cells[0].soundness.isViolated ? ["a trial of the pool broke a promise"] : [])
    }

    private static func family(
        metrics: [ComparedMetric], sides: [PairedPlace.Arm: [TrialPool.Trial]], options: ComparisonOptions
    ) -> FamilyJudgement {
        var soundness = TrialSoundness()
        for side in PairedPlace.Arm.allCases {
            let marks = (sides[side] ?? []).enumerated().map { place, trial in
                TrialMark(
                    number: place + 1, isViolated: trial.verdict == "violated", isCorrect: trial.verdict == "correct",
                    isJudged: true, reasons: trial.reasons, isInTurns: true)
            }
            soundness.examine(marks, of: side.rawValue, options)
        }
        let wanted = options.metrics.isEmpty ? metrics : options.metrics
        func values(_ side: PairedPlace.Arm) -> [[Double?]] {
            wanted.map { metric in
                guard let column = metrics.firstIndex(of: metric) else { return [] }
                return (sides[side] ?? []).map { $0.values[column] }
            }
        }
        let cell = SortedCell(
            title: "pool", metrics: wanted, a: values(.a), b: values(.b), control: values(.control),
            soundness: soundness)
        return FamilyJudgement(options: options, isPaired: true, cells: [cell])
    }
}
