import UserText
import Verification

/// Reads a history from a file and judges it.
struct HistoryCheck {
    var reader: HistoryReader
    var consistency: ConsistencyModel
    var budget: Duration

    func run(_ input: HistoryInput) throws -> CheckFinding {
        let start = ContinuousClock.now
        var history = try input.read(reader.read)
        let read = ContinuousClock.now
        let verdict = judge(history)
        if verdict.isViolated, let hint = initialHint(history) { history.notes.insert(hint, at: 0) }
        return CheckFinding(
            file: input.file, form: history.format.rawValue, model: reader.model.rawValue,
            consistency: consistency.rawValue, verdict: verdict, operations: history.operations.count,
            keys: history.names.keys.count, processes: history.names.actors.count,
            readNanoseconds: (read - start).wholeNanoseconds,
            judgeNanoseconds: (ContinuousClock.now - read).wholeNanoseconds, notes: history.notes)
    }

    private func judge(_ history: ReadHistory) -> Verdict {
        if let obstacle = history.obstacle { return .unknown(reason: obstacle) }
        if !history.areSessionsTold, consistency == .sequential || consistency == .session {
            return .unknown(reason: "more than 65,535 processes, whose sessions can't be told apart")
        }
        let needsRealTime = consistency == .linearizable || consistency == .regular
        return ConsistencyChecker.judge(
            history: history.operations, model: consistency, budget: .init(time: budget)
        ).verdict(names: history.names).doubted(forLine: needsRealTime ? history.unsettledLine : nil)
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
