import ArgumentParser
import Harness
import Measurement
import Records

/// `coordbench doctor`
struct DoctorCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Checks this machine for conditions that distort measurements.",
        discussion: """
            Checks background load, CPU frequency, the clock, resource limits and free disk space, in about a second. \
            'coordbench floor' measures the machine's own latencies.

              coordbench doctor
              coordbench doctor --folder /mnt/disk --format json

            Exit codes: 0 measurements are reliable; 5 a serious problem was found.
            """)

    @Option(help: "The folder that results and logs will go to.", completion: .directory)
    var folder = "."

    @Option(help: "The output format: text or json.")
    var format = ListFormat.text

    func run() throws {
        let findings = try MachineState.look(at: folder).findings
        switch format {
        case .json: try Terminal.write(JSONText.of(findings))
        case .text: try Terminal.write(Self.text(of: findings, width: Terminal.width))
        }
        if findings.contains(where: { $0.level == .bad }) { throw EndedWith(status: .inconclusive) }
    }

    /// A line for each finding, and the advice below it.
    static func text(of findings: [MachineState.Finding], width: Int) -> String {
        let column = findings.map(\.subject.count).max() ?? 0
        var lines: [String] = []
        for finding in findings {
            let mark =
                switch finding.level {
                case .fine: "ok  "
                case .doubtful: "look"
                case .bad: "BAD "
                }
            let subject = finding.subject + String(repeating: " ", count: column - finding.subject.count)
            lines.append("\(mark)  \(subject)  \(finding.found)")
            lines += wrapped(finding.advice ?? "", width: max(20, width - 6)).map { "      \($0)" }
        }
        let doubts = findings.count { $0.level != .fine }
        let ending =
            findings.contains { $0.level == .bad }
            ? "Measurements on this machine are currently unreliable."
            : doubts == 0 ? "Nothing here would spoil a measurement." : "Some measurements may be affected."
        return (lines + ["", ending]).joined(separator: "\n")
    }

    private static func wrapped(_ text: String, width: Int) -> [String] {
        var lines: [String] = []
        for word in text.split(separator: " ") {
            if let last = lines.last, last.count + 1 + word.count <= width {
                lines[lines.count - 1] = "\(last) \(word)"
            } else {
                lines.append(String(word))
            }
        }
        return lines
    }
}
