import Foundation
import Glibc
import Harness
import InputFiles
import RankJobs
import Ranks

/// The program's start when a launcher such as `mpirun` has started it as one of several ranks.
enum Launch {
    /// The commands that ranks do together. Most others run on each rank by themselves.
    private static let shared = ["run", "compare", "gate"]
    /// The commands whose copies would disturb each other's results.
    private static let solitary = [
        "calibrate", "torture", "baseline", "history", "floor", "limit", "tune", "checkpoints", "clean",
    ]

    /// The job of this process; nil unless it is rank 0 of one.
    static var job: RankJob? { SystemCatalogue.offered.job as? RankJob }

    /// Takes this process's part in a job. It returns only in the process that is to run the command.
    static func takePart(in command: String?) throws {
        if let link = try RankLink.inherited() { return work(link) }
        guard let command, let launcher = Launcher({ ProcessInfo.processInfo.environment[$0] }) else { return }
        if solitary.contains(command) {
            throw ScenarioError(
                "ranks don't share '\(command)', only \(shared.joined(separator: ", ")); start it without the launcher",
                at: .commandLine("under MPI"))
        }
        guard shared.contains(command) else { return }
        // Open MPI would otherwise try every address of a host, also that of a container bridge, which all hosts share.
        let words = CommandLine.arguments.flatMap { $0.split(separator: "=", maxSplits: 1) }
        if let name = words.drop(while: { $0 != "--interface" }).dropFirst().first,
            getenv("OMPI_MCA_btl_tcp_if_exclude") == nil,
            name.contains("/") || if_nametoindex(String(name)) != 0
        {
            setenv("OMPI_MCA_btl_tcp_if_include", String(name), 0)
        }
        let complain: @Sendable (String) -> Void = { Terminal.note("Error: \($0)") }
        exit(
            try Messenger.run(
                launcher, executable: Terminal.executable, arguments: CommandLine.arguments, complain: complain))
    }

    private static func work(_ link: RankLink) {
        switch RankJob.join(link, catalogue: .offered, executable: Terminal.executable) {
        case .leading(let job):
            SystemCatalogue.offer(on: job)
            atexit { Launch.job?.exchange.closeServices() }
        case .served(let isFinished):
            if !isFinished { Terminal.note("Error: rank \(link.rank) gives up, since rank 0 has died or stalled") }
            exit(isFinished ? ExitStatus.done.rawValue : Messenger.lossCode)
        }
    }

    /// The status with which the command ends. A run that was stopped by the loss of a rank says so.
    static func status(for status: ExitStatus) -> ExitStatus {
        guard status == .interrupted, let trouble = Launch.job?.exchange.trouble else { return status }
        Terminal.note("Error: \(trouble)")
        return .unavailable
    }
}
