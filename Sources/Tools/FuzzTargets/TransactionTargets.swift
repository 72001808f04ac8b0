import Isolation
import Verification

extension FuzzTarget {
    /// Histories of transactions, read and judged.
    static let transactionHistories: [FuzzTarget] =
        TransactionReader.Model.allCases.map { model in
            FuzzTarget("history/\(model.rawValue)") { region throws(FuzzFailure) in
                let findings = unlessRefused {
                    let reader = try TransactionReader(
                        model, limit: 100_000, ignoresTimes: false, source: source(region))
                    let findings = try IsolationFindings(of: reader.history, searching: IsolationLevel.allCases) {
                        $1 > 100_000
                    }
                    let check = LevelCheck(reader.history, findings) { $1 > 10_000 }
                    for level in NamedLevel.all { _ = try check.verdict(at: level) }
                    return findings
                }
                guard let findings else { return false }
                let verdicts = IsolationLevel.allCases.map(findings.verdict)
                guard !zip(verdicts, verdicts.dropFirst()).contains(where: { $0.isViolated && !$1.isViolated }) else {
                    throw FuzzFailure("a history breaks a level, but not the next stronger one: \(verdicts)")
                }
                _ = verdicts.last?.counterexample?.svg
                return true
            }
        } + [
            FuzzTarget("history/bank") { region throws(FuzzFailure) in
                unlessRefused {
                    try BankCheck(
                        total: nil, allowsNegative: false, limit: 100_000, ignoresTimes: false, source: source(region))
                } != nil
            },
            FuzzTarget("history/set") { region throws(FuzzFailure) in
                let history = unlessRefused {
                    try SetHistory(limit: 100_000, ignoresTimes: false, source: source(region))
                }
                guard let check = history.map(SetCheck.init) else { return false }
                guard check.verdict(isLinearizable: true).isViolated || !check.verdict(isLinearizable: false).isViolated
                else { throw FuzzFailure("a set that loses elements is linearizable") }
                return true
            },
        ]

    private static func source(_ region: UnsafeRawBufferPointer) -> () throws(HistoryError) -> [UInt8] {
        var rest = Array(region)
        return {
            defer { rest = [] }
            return rest
        }
    }
}
