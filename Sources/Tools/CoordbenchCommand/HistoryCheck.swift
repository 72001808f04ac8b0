import Records
import UserText
import Verification

/// Reads a history from a file and judges it.
struct HistoryCheck {
    var reader: HistoryReader
    var consistency: ConsistencyModel
    var budget: Duration

    func run(_ file: String) throws -> CheckFinding {
        let input = try TextFile(file, limit: nil)
        let start = ContinuousClock.now
        var history: ReadHistory
        var failure: RecordError?
        do {
            history = try reader.read { () throws(HistoryError) -> [UInt8] in
                do throws(RecordError) {
                    return try input.next()
                } catch {
                    failure = error
                    throw HistoryError(line: 0, "\(error)", remedy: "")
                }
            }
        } catch {
            throw failure ?? UnreadableHistory(file: file, error: error)
        }
        let read = ContinuousClock.now
        let verdict = judge(history)
        if verdict.isViolated, let hint = initialHint(history) { history.notes.insert(hint, at: 0) }
        return CheckFinding(
            file: file, history: history, model: reader.model, consistency: consistency, verdict: verdict,
            reading: read - start, judging: ContinuousClock.now - read)
    }

    private func judge(_ history: ReadHistory) -> Verdict {
        if let obstacle = history.obstacle { return .unknown(reason: obstacle) }
        if !history.areSessionsTold, consistency == .sequential || consistency == .session {
            return .unknown(reason: "more than 65,535 processes, whose sessions can't be told apart")
        }
        return ConsistencyChecker.judge(
            history: history.operations, model: consistency, budget: .init(time: budget)
        ).verdict(names: history.names)
    }

    /// Points to `--initial` if a key's value was seen before anything had begun to write it.
    private func initialHint(_ history: ReadHistory) -> String? {
        guard reader.initial == nil, reader.model != .mutex, reader.model != .append else { return nil }
        var firstWrites: [UInt32: UInt64] = [:]
        for operation in history.operations where operation.kind != .get && operation.outcome != .failed {
            // A cas needs the value that it expects to be there already.
            let start = operation.kind == .compareAndSet ? operation.returnedNanoseconds : operation.invokedNanoseconds
            firstWrites[operation.key] = min(start, firstWrites[operation.key] ?? .max)
        }
        let early = history.operations.first {
            ($0.kind == .get || $0.kind == .compareAndSet) && $0.outcome == .ok && $0.result != ValueIdentity.absent
                && $0.returnedNanoseconds <= firstWrites[$0.key] ?? .max
        }
        return early.map { history.names.value($0.result) }.map {
            "\($0) was seen before any write; if it was there from the start, add --initial \(ShellText.text(of: [$0]))"
        }
    }
}

/// The file is not a history, or is truncated.
struct UnreadableHistory: Error, CustomStringConvertible {
    let file: String
    let error: HistoryError

    var description: String {
        let name = file == "-" ? "standard input" : file
        return error.line > 0
            ? "\(name):\(error.line): \(error.what); \(error.remedy)" : "\(name): \(error.what); \(error.remedy)"
    }
}

/// The result of a check, printable as text or JSON.
struct CheckFinding: Codable {
    let file: String
    let form: String
    let model: String
    let consistency: ConsistencyModel
    let verdict: Verdict
    let operations: Int
    let keys: Int
    let processes: Int
    let readNanoseconds: UInt64
    let judgeNanoseconds: UInt64
    /// What was skipped or assumed.
    let notes: [String]

    init(
        file: String, history: ReadHistory, model: HistoryModel, consistency: ConsistencyModel, verdict: Verdict,
        reading: Duration, judging: Duration
    ) {
        self.file = file
        form = history.format.rawValue
        self.model = model.rawValue
        self.consistency = consistency
        self.verdict = verdict
        operations = history.operations.count
        keys = history.names.keys.count
        processes = history.names.actors.count
        readNanoseconds = Self.nanoseconds(reading)
        judgeNanoseconds = Self.nanoseconds(judging)
        notes = history.notes
    }

    private static func nanoseconds(_ duration: Duration) -> UInt64 {
        let (seconds, attoseconds) = duration.components
        return UInt64(clamping: seconds) * 1_000_000_000 + UInt64(clamping: attoseconds / 1_000_000_000)
    }

    var text: String {
        let basis =
            "\(operations) operations of \(processes) processes on \(keys) keys (\(form)), "
            + "read in \(Quantity.describe(nanoseconds: readNanoseconds)), "
            + "judged in \(Quantity.describe(nanoseconds: judgeNanoseconds))" + notes.map { "\nnote: \($0)" }.joined()
        switch verdict {
        case .correct: return "correct: \(consistency.rawValue), model \(model)\n\(basis)"
        case .unknown(let reason): return "unknown: \(reason)\n\(basis)"
        case .violated(let counterexample): return "violated: \(counterexample.text)\n\(basis)"
        }
    }
}
