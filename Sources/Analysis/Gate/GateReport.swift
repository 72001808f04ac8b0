import Harness
import Measurement

/// How a check, a condition or a whole gate ended.
package enum GateOutcome: String, Sendable, Codable, CaseIterable, Comparable {
    case passed
    /// Data is missing, invalid or from too different a machine. This is not a pass.
    case inconclusive
    case failed
    /// A checker found a violation.
    case violated

    private var rank: Int {
        switch self {
        case .passed: 0
        case .inconclusive: 1
        case .failed: 2
        case .violated: 3
        }
    }

    package static func < (left: GateOutcome, right: GateOutcome) -> Bool { left.rank < right.rank }
}

/// The result of one condition on one subject.
package struct GateFinding: Sendable, Codable, Hashable {
    /// The cell, or the system and its number of nodes.
    package var subject: String
    /// The condition as it was written; for a paired check the metric and the margin.
    package var condition: String
    /// The kind of operation, if the condition names none and is judged for each kind.
    package var operation: String?
    package var outcome: GateOutcome
    /// The value found, as text in the metric's unit; nil if there is none.
    package var value: String?
    /// The bound, as text.
    package var bound: String?
    /// The outcome in a sentence with its numbers.
    package var reason: String
    package var shift: MetricShift?

    package init(
        subject: String, condition: String, outcome: GateOutcome, value: String? = nil, bound: String? = nil,
        reason: String, shift: MetricShift? = nil
    ) {
        self.subject = subject
        self.condition = condition
        self.outcome = outcome
        self.value = value
        self.bound = bound
        self.reason = reason
        self.shift = shift
    }
}

package struct CheckReport: Sendable, Codable {
    package var name: String
    package var kind: GateCheck.Kind
    /// The check's findings, in order; a check without any is inconclusive.
    package var findings: [GateFinding]
    package var notes: [String] = []
    /// How many of the trials behind the findings aren't valid, and why; nil if all are valid.
    package var invalidTrials: String?

    /// The worst outcome among the findings; inconclusive if there are none.
    package var outcome: GateOutcome { findings.map(\.outcome).max() ?? .inconclusive }

    /// The findings that aren't passes, the worst first.
    package var objections: [GateFinding] {
        GateOutcome.allCases.sorted(by: >).flatMap { outcome in
            outcome == .passed ? [] : findings.filter { $0.outcome == outcome }
        }
    }
}

package struct GateReport: Sendable, Codable {
    package static let currentSchema = "coordbench.gate/1"

    package var schema = GateReport.currentSchema
    package var gate: String
    package var summary: String
    /// The worst outcome among the gate's checks.
    package private(set) var outcome: GateOutcome
    package let checks: [CheckReport]

    /// Creates a report. A gate without checks is inconclusive.
    package init(gate: String, summary: String = "", checks: [CheckReport]) {
        self.gate = gate
        self.summary = summary
        self.checks = checks
        outcome = checks.map(\.outcome).max() ?? .inconclusive
    }

    /// Names the checks that rest on trials that aren't valid, after a space; empty if there are none.
    private var reservation: String {
        checks.compactMap { check in check.invalidTrials.map { " In '\(check.name)', \($0)." } }.joined()
    }

    package var sentence: String {
        func list(_ outcome: GateOutcome) -> String {
            let names = checks.filter { $0.outcome == outcome }.map { "'\($0.name)'" }
            return names.joined(separator: ", ")
        }
        let conditions = checks.reduce(0) { $0 + $1.findings.count }
        switch outcome {
        case .passed:
            let all = conditions == 1 ? "the one condition" : "all \(conditions) conditions"
            return "\(gate): passed; \(all) of \(checks.count) \(checks.count == 1 ? "check" : "checks") "
                + "\(conditions == 1 ? "holds" : "hold")." + reservation
        case .inconclusive:
            return "\(gate): inconclusive, which is not a pass: no verdict for \(list(.inconclusive))."
        case .failed: return "\(gate): failed: \(list(.failed))."
        case .violated: return "\(gate): a guarantee is violated: \(list(.violated))."
        }
    }
}
