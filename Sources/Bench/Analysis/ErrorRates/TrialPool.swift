import Records

/// Short trials from which gate runs are resampled to estimate a gate's error rates.
///
/// The trials run one program, unchanged and with known slowdowns, in blocks spread over hours. The file is an
/// append-only table of tab-separated values with one row per trial.
package struct TrialPool: Sendable, Hashable {
    package enum Arm: String, Sendable, Hashable, CaseIterable {
        /// The unchanged program, which runs three times so that gates on identical code can be resampled.
        case same1 = "same-1"
        case same2 = "same-2"
        case same3 = "same-3"
        /// The program with about 5 % processor time added to every operation.
        case slower5 = "slower-5"
        /// The program with about 10 % processor time added to every operation.
        case slower10 = "slower-10"
        /// The program with rare pauses that affect only tail latency.
        case tail = "tail"

        package static let same: [Arm] = [.same1, .same2, .same3]
    }

    package struct Trial: Sendable, Hashable {
        /// The trial's metric values, in the pool's order; nil if one was not measured.
        package var values: [Double?]
        package var verdict: String
        /// The reasons why the trial is invalid, if any.
        package var reasons: [Validity.Reason]
    }

    /// One trial of every arm, measured together.
    package struct Block: Sendable, Hashable {
        /// The number of the block's recording session, starting at 1.
        package var session: Int
        package var started: String
        package var trials: [Arm: Trial]

        package init(session: Int, started: String, trials: [Arm: Trial]) {
            (self.session, self.started, self.trials) = (session, started, trials)
        }
    }

    package var metrics: [ComparedMetric]
    /// The complete blocks, in chronological order.
    package var blocks: [Block] = []

    package init(metrics: [ComparedMetric], blocks: [Block] = []) { (self.metrics, self.blocks) = (metrics, blocks) }

    package func row(of record: TrialRecord) -> Trial {
        let rows = MetricRow.rows(of: record)
        return Trial(
            values: metrics.map { $0.value(in: rows) }, verdict: record.verdict.word,
            reasons: record.validity.refusals)
    }
}

package struct TrialPoolError: Error, Hashable, Sendable, CustomStringConvertible {
    package var path: String
    package var line: Int
    package var reason: String

    package var description: String {
        "\(path):\(line): \(reason); correct the line, or begin with another --output"
    }
}

extension TrialPool {
    private static let fixed = ["session", "block", "started", "arm", "verdict", "reasons"]

    package var header: String { (Self.fixed + metrics.map(\.description)).joined(separator: "\t") + "\n" }

    /// Formats a block as rows of the table.
    package static func lines(of block: Block, number: Int) -> String {
        Arm.allCases.compactMap { arm in
            block.trials[arm].map { trial in
                let reasons = trial.reasons.map(\.rawValue).joined(separator: "+")
                let values = trial.values.map { $0.map(MetricText.number) ?? "" }
                let cells =
                    ["\(block.session)", "\(number)", block.started, arm.rawValue, trial.verdict, reasons] + values
                return cells.joined(separator: "\t") + "\n"
            }
        }.joined()
    }

    /// Parses a table, dropping an incomplete last block such as a crash leaves.
    ///
    /// - Throws: ``TrialPoolError``, or ``ComparisonError`` for an unknown metric.
    package init(parsing text: String, path: String) throws {
        var lines = text.split(separator: "\n", omittingEmptySubsequences: false)
        if lines.last == "" { lines.removeLast() }
        func cells(_ line: Substring) -> [Substring] { line.split(separator: "\t", omittingEmptySubsequences: false) }
        let titles = lines.first.map(cells) ?? []
        guard titles.prefix(Self.fixed.count).map(String.init) == Self.fixed, titles.count > Self.fixed.count else {
            throw TrialPoolError(path: path, line: 1, reason: "the first line doesn't name the columns of a pool")
        }
        self.init(metrics: try titles.dropFirst(Self.fixed.count).map { try ComparedMetric(parsing: String($0)) })
        var last: (number: Substring, block: Block)?
        func keep() {
            if let last, last.block.trials.count == Arm.allCases.count { blocks.append(last.block) }
        }
        for (place, line) in lines.enumerated().dropFirst() {
            func wrong(_ reason: String) -> TrialPoolError {
                TrialPoolError(path: path, line: place + 1, reason: reason)
            }
            let cells = cells(line)
            // A crash can truncate only the last line.
            if cells.count < titles.count, place == lines.count - 1 { break }
            guard cells.count == titles.count else { throw wrong("it has \(cells.count) cells, not \(titles.count)") }
            guard let session = Int(cells[0]), let arm = Arm(rawValue: String(cells[3])) else {
                throw wrong("it names no session or no arm")
            }
            let reasons = try cells[5].split(separator: "+").map { word in
                guard let reason = Validity.Reason(rawValue: String(word)) else {
                    throw wrong("'\(word)' is not a known reason")
                }
                return reason
            }
            let values = try cells[Self.fixed.count...].map { cell -> Double? in
                if cell.isEmpty { return nil }
                guard let value = Double(cell) else { throw wrong("'\(cell)' is not a number") }
                return value
            }
            if last?.number != cells[1] || last?.block.session != session {
                keep()
                last = (cells[1], Block(session: session, started: String(cells[2]), trials: [:]))
            }
            last?.block.trials[arm] = Trial(values: values, verdict: String(cells[4]), reasons: reasons)
        }
        keep()
    }
}
