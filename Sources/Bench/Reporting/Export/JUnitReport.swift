import Verification
import Analysis

/// Renders a gate's report as JUnit XML, following the xUnit schemas of Ant and Jenkins.
///
/// Each check is a suite, with a case per condition and subject. A failed condition is a `failure`, and an inconclusive
/// one is an `error`. There are no timestamps, so identical results give identical files.
public enum JUnitReport {
    /// The report as JUnit XML.
    public static func text(of report: GateReport) -> String {
        let suites = report.checks.map {
            (name: XMLText.escaped($0.name), findings: findings(of: $0), notes: $0.remarks + warnings(of: $0))
        }
        var names: Set<String> = []
        var lines = ["<?xml version=\"1.0\" encoding=\"UTF-8\"?>"]
        lines.append("<testsuites name=\"\(XMLText.escaped(report.gate))\"\(counts(suites.flatMap(\.findings)))>")
        for suite in suites {
            lines.append("  <testsuite name=\"\(suite.name)\"\(counts(suite.findings)) skipped=\"0\">")
            for finding in suite.findings {
                lines += testCase(finding, named: name(of: finding, in: suite.name, &names), suite: suite.name)
            }
            if !suite.notes.isEmpty {
                lines.append("    <system-out>\(XMLText.escaped(suite.notes.joined(separator: "\n")))</system-out>")
            }
            lines.append("  </testsuite>")
        }
        return (lines + ["</testsuites>", ""]).joined(separator: "\n")
    }

    /// A check without findings is inconclusive, which a suite without cases would hide.
    private static func findings(of check: CheckReport) -> [GateFinding] {
        guard check.findings.isEmpty else { return check.findings.filter { !check.excuses($0.outcome) } }
        return [
            GateFinding(
                subject: check.name, condition: "there is something to judge", outcome: .inconclusive,
                reason: "nothing was judged")
        ]
    }

    /// A CI server would fail the job for a failed case, so warnings are only output.
    private static func warnings(of check: CheckReport) -> [String] {
        let reasons = check.findings.filter { check.excuses($0.outcome) }.map(\.reason)
        return (reasons + [check.brokenBase].compactMap(\.self)).map { "warning: \($0)" }
    }

    private static func counts(_ findings: [GateFinding]) -> String {
        let errors = findings.count { $0.outcome == .inconclusive }
        let failures = findings.count { $0.outcome == .failed || $0.outcome == .violated }
        return " tests=\"\(findings.count)\" failures=\"\(failures)\" errors=\"\(errors)\""
    }

    /// A name that no earlier case of the report has. Some CI servers show only the first of equal names.
    private static func name(of finding: GateFinding, in suite: String, _ taken: inout Set<String>) -> String {
        let plain = XMLText.escaped(
            "\(finding.subject): \(finding.condition)" + (finding.operation.map { " (\($0))" } ?? ""))
        var (name, number) = (plain, 0)
        while !taken.insert(name).inserted {
            number += 1
            name = "\(plain) [\(suite)\(number > 1 ? " \(number)" : "")]"
        }
        return name
    }

    private static func testCase(_ finding: GateFinding, named name: String, suite: String) -> [String] {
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
