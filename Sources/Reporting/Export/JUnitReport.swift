import Verification
import Analysis

/// Renders a gate's report as JUnit XML, following the xUnit schemas of Ant and Jenkins.
///
/// Each check is a suite, with a case per condition and subject. A failed condition is a `failure`, and an inconclusive
/// one is an `error`. There are no timestamps, so identical results give identical files.
package enum JUnitReport {
    package static func text(of report: GateReport) -> String {
        let suites = report.checks.map { (name: XMLText.escaped($0.name), findings: findings(of: $0), notes: $0.notes) }
        var lines = ["<?xml version=\"1.0\" encoding=\"UTF-8\"?>"]
        lines.append("<testsuites name=\"\(XMLText.escaped(report.gate))\"\(counts(suites.flatMap(\.findings)))>")
        for suite in suites {
            lines.append("  <testsuite name=\"\(suite.name)\"\(counts(suite.findings)) skipped=\"0\">")
            for finding in suite.findings { lines += testCase(finding, suite: suite.name) }
            if !suite.notes.isEmpty {
                lines.append("    <system-out>\(XMLText.escaped(suite.notes.joined(separator: "\n")))</system-out>")
            }
            lines.append("  </testsuite>")
        }
        return (lines + ["</testsuites>", ""]).joined(separator: "\n")
    }

    /// A check without findings is inconclusive, which a suite without cases would hide.
    private static func findings(of check: CheckReport) -> [GateFinding] {
        guard check.findings.isEmpty else { return check.findings }
        return [
            GateFinding(
                subject: check.name, condition: "there is something to judge", outcome: .inconclusive,
                reason: "nothing was judged")
        ]
    }

    private static func counts(_ findings: [GateFinding]) -> String {
        let errors = findings.count { $0.outcome == .inconclusive }
        let failures = findings.count { $0.outcome == .failed || $0.outcome == .violated }
        return " tests=\"\(findings.count)\" failures=\"\(failures)\" errors=\"\(errors)\""
    }

    private static func testCase(_ finding: GateFinding, suite: String) -> [String] {
        let name = XMLText.escaped("\(finding.subject): \(finding.condition)")
        let opening = "    <testcase name=\"\(name)\" classname=\"\(suite)\""
        let reason = XMLText.escaped(finding.reason)
        let element: String
        switch finding.outcome {
        case .passed: return [opening + "/>"]
        case .inconclusive: element = "error"
        case .failed, .violated: element = "failure"
        }
        return [
            opening + ">",
            "      <\(element) type=\"\(finding.outcome.rawValue)\" message=\"\(reason)\">\(reason)</\(element)>",
            "    </testcase>",
        ]
    }
}
