import ArgumentParser
import Harness
import Health
import LoadGeneration
import Records
import Reporting
import UserText

/// The forms in which `doctor` prints a cluster's health.
enum HealthFormat: String, ExpressibleByArgument, CaseIterable {
    case text, json, nagios, prometheus

    /// The format that a command line of `doctor` asks for, even if the rest of it is wrong.
    init?(in arguments: ArraySlice<String>) {
        let words = arguments.flatMap { $0.split(separator: "=") }
        guard words.first == "doctor", let flag = words.dropLast().lastIndex(of: "--format") else { return nil }
        self.init(rawValue: String(words[flag + 1]))
    }

    func text(of report: HealthReport, in style: TextStyle) throws -> String {
        switch self {
        case .text: report.page(in: style).joined(separator: "\n")
        case .json: try JSONText.of(report)
        case .nagios: report.pluginLine
        case .prometheus: report.samples.joined(separator: "\n")
        }
    }

    /// What a monitor reads if the check can't begin; nil in the other formats.
    func text(ofError message: String) -> String? {
        let reason = Printable.line(String(KnownSecrets.masked(message).prefix(900))).replacing("|", with: "/")
        return switch self {
        case .text, .json: nil
        case .nagios: "UNKNOWN - \(reason)"
        case .prometheus: "# \(reason)\n# TYPE coordbench_health_state gauge\ncoordbench_health_state 3"
        }
    }
}

extension HealthFinding.Level {
    fileprivate var mark: String { [.warning: "WARN", .failure: "FAIL"][self] ?? rawValue }
    fileprivate var code: Double { Double(ExitStatus(self).rawValue) }
}

extension HealthReport {
    /// The numbers of findings that aren't ok.
    private var tally: String {
        let counts = [HealthFinding.Level.failure, .warning, .unknown, .accepted].compactMap { level -> String? in
            let count = lines.count { $0.level == level }
            guard count > 0 else { return nil }
            guard level > .unknown else { return "\(count) \(level.rawValue)" }
            let subjects = lines.filter { $0.level == level }.map(\.subject.rawValue).uniqued().joined(separator: ", ")
            return "\(count) \(level.rawValue)\(count > 1 ? "s" : "") (\(subjects))"
        }
        let opening: [HealthFinding.Level: String] = [
            .ok: counts.isEmpty ? "healthy" : "no trouble seen", .unknown: "its health isn't known",
        ]
        return ([opening[level]].compactMap(\.self) + counts).joined(separator: ", ")
    }

    fileprivate func page(in style: TextStyle) -> [String] {
        let place = addresses.count > 1 ? "\(addresses[0]) and \(addresses.count - 1) more" : addresses[0]
        let widths = (lines.map(\.level.mark.count).max() ?? 0, lines.map(\.subject.rawValue.count).max() ?? 0)
        func padded(_ text: String, to width: Int) -> String {
            text + String(repeating: " ", count: width + 2 - text.count)
        }
        let closing =
            notExamined.isEmpty ? [] : style.paragraph("Not examined: \(notExamined.joined(separator: "; ")).")
        return style.paragraph("\(product) at \(place): \(tally)")
            + lines.flatMap { finding in
                let label =
                    "  " + padded(finding.level.mark, to: widths.0) + padded(finding.subject.rawValue, to: widths.1)
                let below = finding.level == .accepted ? [] : [finding.advice, finding.source.map { "Rule: \($0)." }]
                return style.paragraph(finding.found, after: label)
                    + below.compactMap(\.self).flatMap {
                        style.paragraph($0, after: String(repeating: " ", count: label.count))
                    }
            } + closing
    }

    /// The line of a plug-in of Nagios: the state, the reasons, and figures behind a bar.
    fileprivate var pluginLine: String {
        let state = [.warning: "WARNING", .failure: "CRITICAL", .unknown: "UNKNOWN"][level] ?? "OK"
        let reasons = lines.filter { $0.level >= max(.unknown, min(level, .warning)) && level != .ok }
            .sorted { $0.level > $1.level }.map { "\($0.subject.rawValue): \($0.found)" }
        let calm = "\(tally) / not examined: \(notExamined.joined(separator: ", "))"
        let words = "\(product): \(reasons.isEmpty ? calm : reasons.joined(separator: " / "))"
        let times = [
            ("slowest_read", members.compactMap(\.readNanoseconds)),
            ("longest_lag", members.filter { $0.role != "leader" }.compactMap(\.lagNanoseconds)),
        ]
        let figures =
            ["members_up=\(members.count { $0.isUp == true });;;0;\(members.count)"]
            + times.compactMap { name, all in all.max().map { "\(name)=\(MetricText.number(Double($0) / 1e9))s" } }
        return "\(state) - \(words.replacing("|", with: "/").prefix(900)) | \(figures.joined(separator: " "))"
    }

    fileprivate var samples: [String] {
        let cluster = "cluster=\"\(MetricsPage.escaped(addresses[0]))\""
        let states = "0 ok, 1 warning, 2 failure, 3 unknown."
        func ofMembers(_ name: String, _ help: String, _ value: (Member) -> Double?) -> [String] {
            // Prometheus refuses a page with two equal series.
            let values = members.orderedGroups(by: \.name).compactMap { name, same in
                value(same[0]).map { ("\(cluster),member=\"\(MetricsPage.escaped(name))\"", $0) }
            }
            return values.isEmpty ? [] : MetricsPage.metric("health_member_\(name)", .gauge, help, values)
        }
        return MetricsPage.metric("health_state", .gauge, "The cluster's state: \(states)", [(cluster, level.code)])
            + MetricsPage.metric(
                "health_check_state", .gauge, "The state of each check: \(states)",
                findings.map { ("\(cluster),check=\"\($0.subject.rawValue)\"", $0.level.code) })
            + ofMembers("up", "Whether the member answers.") { $0.isUp.map { $0 ? 1 : 0 } }
            + ofMembers("leader", "Whether the member leads.") { $0.role == "leader" ? 1 : 0 }
            + ofMembers("read_seconds", "The median time of a read.") { $0.readNanoseconds.map { Double($0) / 1e9 } }
            + ofMembers("lag_seconds", "The longest lag behind the leader.") {
                $0.lagNanoseconds.map { Double($0) / 1e9 }
            }
    }
}
