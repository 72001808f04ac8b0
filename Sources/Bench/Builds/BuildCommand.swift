import Deployments
import Glibc
import LoadGeneration

/// The `build` line of a system file.
package enum BuildCommand {
    private static let limit = Duration.seconds(7_200)

    /// Runs it to its end. No process that it has started is left.
    package static func run(_ command: String, in folder: String, title: String, _ interruption: Interruption) throws {
        let scratch = try ScratchSpace()
        defer { withExtendedLifetime(scratch) {} }
        let log = "\(scratch.path)/output"
        let group = try ProcessGroup("set -e\n" + command, in: folder, output: log, environment: [:])
        defer { group.end(withinNanoseconds: 1_000_000_000) }
        let deadline = ContinuousClock.now + limit
        while group.status == nil, !interruption.isRequested, ContinuousClock.now < deadline { usleep(20_000) }
        if interruption.isRequested { throw BuildError.interrupted }
        guard group.status != 0 else { return }
        let how = group.status.map { "ended \(ProcessGroup.words(of: $0))" } ?? "took over two hours"
        throw BuildError.commandFailed(
            title: title, how: how, lastLines: ProcessGroup.lastLines(of: log, command: command))
    }
}
