/// How many attempts the answered transactions of a run took, and why they aborted.
struct AttemptCounts: Sendable {
    private struct Group {
        var attempts = 0
        var commits = 0
    }

    private var (short, long) = (Group(), Group())
    private var answered = 0
    private var aborts = [Int](repeating: 0, count: AbortCause.allCases.count + 1)

    mutating func add(_ result: TransactionResult, isLong: Bool) {
        let commits = result.isCommitted ? 1 : 0
        var group = isLong ? long : short
        (group.attempts, group.commits) = (group.attempts + result.aborts.count + commits, group.commits + commits)
        if isLong { long = group } else { short = group }
        answered += 1
        for cause in result.aborts { aborts[Int(cause.rawValue)] += 1 }
    }

    var figures: [(name: String, value: Double)] {
        let commits = Double(short.commits + long.commits)
        guard answered > 0 else { return [] }
        var figures = [("gave_up_share", 1 - commits / Double(answered))]
        guard commits > 0 else { return figures }
        figures.append(("aborts_per_commit", Double(aborts.reduce(0, +)) / commits))
        for cause in AbortCause.allCases where aborts[Int(cause.rawValue)] > 0 {
            let name = "aborts_per_commit_" + cause.word.replacing("-", with: "_")
            figures.append((name, Double(aborts[Int(cause.rawValue)]) / commits))
        }
        if short.commits > 0, long.commits > 0 {
            let attempts = [long, short].map { Double($0.attempts) / Double($0.commits) }
            figures.append(("long_attempts_ratio", attempts[0] / attempts[1]))
        }
        return figures
    }
}
