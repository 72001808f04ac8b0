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
                    return try IsolationFindings(of: reader.history, searching: IsolationLevel.allCases) {
                        $1 > 100_000
                    }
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
            }
        ]

    private static func source(_ region: UnsafeRawBufferPointer) -> () throws(HistoryError) -> [UInt8] {
        var rest = Array(region)
        return {
            defer { rest = [] }
            return rest
        }
    }
}
