import Records

/// The results of real gate runs, one row per run.
package struct GateLog: Sendable, Hashable {
    package struct Run: Sendable, Hashable {
        /// The program under test: unchanged (`same-1`) or slowed.
        package var candidate: TrialPool.Arm
        package var started: String
        package var blocks: Int
        package var seconds: Double
        package var verdict: ComparisonVerdict
        /// The relative differences of the metrics, in the pool's order.
        package var shifts: [Double?]

        package init(
            candidate: TrialPool.Arm, started: String, blocks: Int, seconds: Double, verdict: ComparisonVerdict,
            shifts: [Double?]
        ) {
            (self.candidate, self.started, self.blocks) = (candidate, started, blocks)
            (self.seconds, self.verdict, self.shifts) = (seconds, verdict, shifts)
        }
    }

    package static let candidates: [TrialPool.Arm] = [.same1, .slower5, .slower10, .tail]

    package var runs: [Run] = []

    package init() {}

    private static let fixed = ["candidate", "started", "blocks", "seconds", "verdict"]

    package static func header(_ metrics: [String]) -> String { (fixed + metrics).joined(separator: "\t") + "\n" }

    package static func line(of run: Run) -> String {
        let cells =
            [
                run.candidate.rawValue, run.started, "\(run.blocks)", MetricText.number(run.seconds),
                run.verdict.rawValue,
            ]
            + run.shifts.map { $0.map(MetricText.number) ?? "" }
        return cells.joined(separator: "\t") + "\n"
    }

    /// Parses the table, ignoring a truncated last line.
    package init(parsing text: String, path: String) throws {
        for (place, line) in text.split(separator: "\n").enumerated().dropFirst() {
            let cells = line.split(separator: "\t", omittingEmptySubsequences: false)
            guard cells.count >= Self.fixed.count, let candidate = TrialPool.Arm(rawValue: String(cells[0])),
                let blocks = Int(cells[2]), let seconds = Double(cells[3]),
                let verdict = ComparisonVerdict(rawValue: String(cells[4]))
            else {
                if !text.hasSuffix("\n"), place == text.split(separator: "\n").count - 1 { break }
                throw TrialPoolError(path: path, line: place + 1, reason: "the line is not a gate run")
            }
            runs.append(
                Run(
                    candidate: candidate, started: String(cells[1]), blocks: blocks, seconds: seconds, verdict: verdict,
                    shifts: cells.dropFirst(Self.fixed.count).map { Double($0) }))
        }
    }

    /// Counts the verdicts of a candidate's runs.
    package func tally(of candidate: TrialPool.Arm) -> GateRehearsal.Tally {
        var tally = GateRehearsal.Tally()
        for run in runs where run.candidate == candidate { tally.count(run.verdict) }
        return tally
    }
}
