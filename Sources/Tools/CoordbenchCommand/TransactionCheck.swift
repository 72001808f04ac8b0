import Isolation
import Verification

/// Reads a history of transactions and judges it against an isolation level.
struct TransactionCheck {
    var input: HistoryInput
    var level: NamedLevel
    var limit: Int
    var ignoresTimes: Bool

    /// The steps of a search for a level other than the one that was asked for, for each step of the history.
    private static let workForOtherLevels = 200

    func run(_ model: TransactionReader.Model, budget: Duration) throws -> CheckFinding {
        let start = ContinuousClock.now
        let reader = try input.read {
            try TransactionReader(model, limit: limit, ignoresTimes: ignoresTimes, source: $0)
        }
        let read = ContinuousClock.now
        let findings: IsolationFindings
        let verdict: Verdict
        let most = 1_000_000 + Self.workForOtherLevels * reader.history.steps.count
        let asked = level.equivalent
        let isOver = { (isDecisive: Bool, work: Int) in
            ContinuousClock.now - read > budget || (!isDecisive && work > most)
        }
        do throws(RepeatedWrite) {
            findings = try IsolationFindings(
                of: reader.history, searching: IsolationLevel.allCases.reversed().sorted { $0 == asked && $1 != asked }
            ) { isOver($0 == asked, $1) }
            let needsRealTime = level.order == .realTime && level.base.map(findings.verdict)?.isViolated != true
            verdict = try LevelCheck(reader.history, findings, until: isOver).verdict(at: level)
                .doubted(forLine: needsRealTime ? reader.unsettledLine : nil)
        } catch {
            let places =
                reader.areNamedByLine
                ? "also in the transaction of line \(error.first)" : "in invocations \(error.first) and \(error.second)"
            throw UnreadableHistory(
                file: input.file,
                error: HistoryError(
                    line: reader.areNamedByLine ? error.second : 0, "the \(error.words) is \(places)",
                    remedy: "a read must tell whose write it saw, so write each value to a key only once"))
        }
        let open = IsolationLevel.allCases.filter { findings.verdict(at: $0).isUnknown }.map(\.rawValue)
        let notes = open.isEmpty ? [] : ["neither proved nor refuted: \(open.joined(separator: ", "))"]
        let isByProcess = verdict.counterexample?.cycle?.contains { $0.dependency == "process" } == true
        return CheckFinding(
            file: input.file, form: reader.format.rawValue, model: model.rawValue, consistency: level.name,
            verdict: verdict, operations: reader.history.transactions.count,
            keys: reader.history.keys.count, processes: reader.processes,
            readNanoseconds: (read - start).wholeNanoseconds,
            judgeNanoseconds: (ContinuousClock.now - read).wholeNanoseconds,
            notes: reader.notes + notes + ["reads by a predicate, and so phantoms, aren't covered"],
            anomalies: findings.anomalies.map(\.rawValue) + (isByProcess ? ["process-order"] : []),
            strongestLevel: findings.strongestLevel?.rawValue)
    }

    func runBank(total: Int64?, allowsNegative: Bool) throws -> CheckFinding {
        let start = ContinuousClock.now
        let bank = try input.read {
            try BankCheck(
                total: total, allowsNegative: allowsNegative, limit: limit, ignoresTimes: ignoresTimes, source: $0)
        }
        let read = ContinuousClock.now
        let verdict = bank.verdict(at: level)
        return CheckFinding(
            file: input.file, form: bank.format.rawValue, model: "bank", consistency: level.name, verdict: verdict,
            operations: bank.operations, keys: bank.accounts, processes: bank.processes,
            readNanoseconds: (read - start).wholeNanoseconds,
            judgeNanoseconds: (ContinuousClock.now - read).wholeNanoseconds, notes: bank.notes,
            proved: verdict.isCorrect ? "money-conserved" : nil)
    }
}
