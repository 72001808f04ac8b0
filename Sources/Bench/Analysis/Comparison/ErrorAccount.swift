import Records
import Statistics

/// The failed operations of some trials, other than those under planned faults.
package struct ErrorAccount {
    private let records: [TrialRecord]

    /// The chance that one side seems to fail more operations, though it doesn't. It is small beside a comparison's
    /// level, and ten pairs can reach it.
    private static let level = 0.001

    /// The pairs for which a comparison goes on if one side has a new error, so that a rare one can show in a window.
    static let pairsAfterNewError = 40

    package init(_ records: [TrialRecord]) { self.records = records.filter(\.plan.faults.isEmpty) }

    private var shares: [Double] {
        records.map { record in
            let failed = Double(record.allOperations.errorCount)
            return failed / max(1, failed + Double(record.allOperations.completed))
        }
    }

    /// Whether most trials are invalid for errors that their servers gave.
    package var isFailing: Bool {
        2 * records.count { $0.validity.has(.errors) && $0.serverErrors != nil } > records.count
    }

    /// Whether these trials failed more operations than their partners.
    func exceeds(_ other: ErrorAccount) -> Bool { pValue(against: other) <= Self.level }

    /// Whether they may have. Errors in two pairs are enough for that, if the partners have none.
    func seemsToExceed(_ other: ErrorAccount) -> Bool {
        pValue(against: other) <= 0.25 && shares.reduce(0, +) > 2 * other.shares.reduce(0, +)
    }

    /// An error that these servers gave and the others never did, also outside the windows; nil if there is none.
    func newError(beside others: [ErrorAccount]) -> String? {
        let kind = { (text: String) in text.filter { !$0.isNumber } }
        let known = Set(others.flatMap(\.texts).map(kind))
        return texts.first { !known.contains(kind($0)) }
    }

    private var texts: [String] { records.flatMap { $0.serverErrors ?? [] }.map(\.text) }

    private func pValue(against other: ErrorAccount) -> Double {
        signedRankTest(zip(shares, other.shares).map(-), alternative: .greater).pValue
    }

    /// The servers' most frequent error.
    package var answer: String? {
        let all = records.flatMap { $0.serverErrors ?? [] }
        return all.max { $0.count < $1.count }?.text
    }

    package var words: String {
        "\(ShiftWords.percent(mean(shares) ?? 0)) of its operations failed" + (answer.map { ": \($0)" } ?? "")
    }
}
