import Records

/// The condition that `limit` searches for: an event, a broken promise, or a threshold on a metric.
package enum LimitCondition: Sendable, CustomStringConvertible {
    /// A leader steps down, or a new one is elected.
    ///
    /// An elected leader can outlast a round trip with which no leader could be elected. This condition misses that;
    /// ``TimeoutStudy`` shows it, because its trials kill leaders.
    case leaderLoss
    /// A lock is granted while another user is still in its critical section.
    ///
    /// This needs a second client that wants the same lock. With many keys there may be none.
    case twoHolders
    case violated
    case threshold(Threshold)

    package static let words = ["leader-loss", "two-holders", "violated"]

    /// - Throws: `ThresholdError` if the text is none of ``words`` and no threshold.
    package init(parsing text: String) throws(ThresholdError) {
        switch text {
        case "leader-loss": self = .leaderLoss
        case "two-holders": self = .twoHolders
        case "violated": self = .violated
        default: self = .threshold(try Threshold(parsing: text))
        }
    }

    package var description: String {
        switch self {
        case .leaderLoss: "leader-loss"
        case .twoHolders: "two-holders"
        case .violated: "violated"
        case .threshold(let threshold): threshold.text
        }
    }

    /// The metric that the curve shows.
    package var metric: Metric? {
        switch self {
        case .leaderLoss: Metric.named("elections")
        case .twoHolders: Metric.named("lock_overlaps")
        case .violated: nil
        case .threshold(let threshold): threshold.metric.unit == .text ? nil : threshold.metric
        }
    }

    /// The row that the condition is about.
    package func row(of record: TrialRecord) -> MetricRow? {
        guard case .threshold(let threshold) = self, let kind = threshold.operation else { return .whole(record) }
        return MetricRow.rows(of: record).last { $0.operation.kind == kind }
    }

    /// Whether a broken promise is what the condition looks for.
    package var expectsViolations: Bool {
        switch self {
        case .leaderLoss: false
        case .twoHolders, .violated: true
        case .threshold(let threshold): threshold.metric.name == "verdict"
        }
    }

    /// Why a trial leaves the condition open.
    package struct Undecided: Error, CustomStringConvertible {
        package let description: String
    }

    /// Whether the condition holds in a trial.
    package func holds(in record: TrialRecord) throws(Undecided) -> Bool {
        guard try isMet(in: record) else {
            if expectsViolations {
                // A system that does nothing keeps every promise.
                if record.arrivals.completed == 0 { throw Undecided(description: "no operation was served") }
                if case .threshold = self { try requireVerdict(of: record) }
            }
            // A fault that didn't happen may be the reason why nothing broke.
            guard let missed = record.faults.first(where: { $0.failure != nil }) else { return false }
            throw Undecided(description: "'\(missed.fault)' didn't happen: \(missed.failure ?? "")")
        }
        return true
    }

    private func requireVerdict(of record: TrialRecord) throws(Undecided) {
        if let reason = record.verdict.reason { throw Undecided(description: "the verdict is unknown: \(reason)") }
    }

    private func isMet(in record: TrialRecord) throws(Undecided) -> Bool {
        switch self {
        case .leaderLoss:
            guard let losses = record.leaderLosses else {
                throw Undecided(description: "its elections weren't counted")
            }
            return losses > 0
        case .twoHolders:
            guard let overlaps = record.extra("lock_overlaps") else {
                throw Undecided(description: "no lock was granted and released")
            }
            return overlaps > 0
        case .violated:
            try requireVerdict(of: record)
            return record.verdict.isViolated
        case .threshold(let threshold):
            let result = threshold.compare(record, as: .require)
            guard result.hasPassed || threshold.compare(record, as: .failIf).hasPassed else {
                let isHidden = row(of: record).map(threshold.metric.hidesStall) ?? false
                throw Undecided(
                    description: "\(threshold.metric.name) "
                        + (result.value == nil ? "wasn't measured" : "is known only as a lower bound")
                        + (isHidden ? " in a closed loop that stalls; give a --rate" : ""))
            }
            return result.hasPassed
        }
    }
}

extension TrialRecord {
    /// How often a leader was lost: the elections, or the leaders that stepped down if those are more.
    package var leaderLosses: Int? {
        extra("elections").map { Int(min(1e15, max(0, $0, extra("leader_step_downs") ?? 0))) }
    }
}
