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
        // In a hook, these variables would let a build's git write to the user's index.
        let script = "set -e; unset GIT_DIR GIT_WORK_TREE GIT_INDEX_FILE; " + command
        let group = try ProcessGroup(script, in: folder, output: log, environment: [:])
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
