import ArgumentParser
import Harness
import Health
import InputFiles
import LoadGeneration
import Measurement
import Records
import UserText

/// `coordbench doctor`
struct DoctorCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor",
        abstract: "Checks the health of a running cluster, or of this machine.",
        discussion: """
            With --connect it examines etcd, ZooKeeper, Consul, PostgreSQL or Redis in at most 30 s: members and \
            their agreement, latency and lag, space, risky settings, and the answers to up to 500 small reads and writes.
              coordbench doctor --connect etcd://a:2379,b:2379,c:2379
              coordbench doctor --connect db:6379 --read-only --format nagios
            Exit codes then: 0 ok; 1 warning; 2 failure; 3 unknown.

            Without --connect it checks this machine for conditions that distort measurements: background load, CPU \
            frequency, the clock, resource limits and free disk space. 'coordbench floor' measures its latencies.
              coordbench doctor --folder /mnt/disk --format json
            Exit codes then: 0 measurements are reliable; 5 a serious problem was found.
            """)

    @Argument(help: "The system, if the address has no scheme that names it.")
    var system: String?

    @Option(help: ArgumentHelp("The cluster, with the address of every member.", valueName: "address"))
    var connect: [String] = []

    @Flag(help: "Write nothing to the cluster. Its writes and its answers aren't checked then.")
    var readOnly = false

    @Flag(help: "Compare all data of Consul, or of an etcd beyond 32 MiB. That can slow the members.")
    var hash = false

    @Option(
        help: ArgumentHelp(
            "Let the warnings on a subject pass, such as sync or failover. Repeatable.", valueName: "subject"))
    var accept: [String] = []

    @Option(help: ArgumentHelp("The prefix of the keys that are written.", valueName: "text"))
    var keyPrefix: String?

    @Option(help: "The folder that results and logs will go to.", completion: .directory)
    var folder = "."

    @Option(help: "The output format: text or json, and for a cluster also nagios or prometheus.")
    var format = HealthFormat.text

    func validate() throws {
        let isForCluster = system != nil || readOnly || hash || !accept.isEmpty || keyPrefix != nil
        guard connect.isEmpty, isForCluster || ![.text, .json].contains(format) else { return }
        throw ValidationError("Name the cluster, as in 'coordbench doctor --connect etcd://127.0.0.1:2379'.")
    }

    func run() throws {
        guard connect.isEmpty else { return try checkCluster() }
        let findings = try MachineState.look(at: folder).findings
        try Terminal.write(format == .json ? JSONText.of(findings) : Self.text(of: findings, width: Terminal.width))
        if findings.contains(where: { $0.level == .bad }) { throw EndedWith(status: .inconclusive) }
    }

    private func checkCluster() throws {
        let accepted = try accept.flatMap { $0.split(separator: ",") }.map { word in
            if let subject = HealthFinding.Subject(rawValue: word.trimmed.lowercased()) { return subject }
            let names = HealthFinding.Subject.allCases.map(\.rawValue).joined(separator: ", ")
            throw ScenarioError("no subject '\(word)'; there are \(names)", at: .commandLine("--accept"))
        }
        let servers = try RunningServers(system: system, connect: connect, keyPrefix: keyPrefix)
        let interruption = Interruption()
        let watch = SignalWatch(
            interruption, says: "\nstopping; the check's data is removed (Ctrl-C again to quit now)")
        var report = try HealthCheck(
            servers.trial, catalogue: .offered, passwords: servers.passwords, interruption: interruption
        ).run(writes: !readOnly, hashes: hash)
        withExtendedLifetime(watch) {}
        guard !interruption.isRequested else {
            Terminal.warn(report.findings.filter { $0.subject == .cleanup }.map(\.found))
            throw EndedWith(status: .interrupted)
        }
        report.accept(accepted)
        try Terminal.write(format.text(of: report, in: Terminal.style))
        if report.level != .ok { throw EndedWith(status: ExitStatus(report.level)) }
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
