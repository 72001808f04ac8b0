import Deployments
import Foundation
import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import Records
import UserText

/// The user's command that says whether all servers are healthy.
///
/// coordbench can't tell that: a member may hide behind a proxy, or take connections while it is still catching up.
struct DrillCheck {
    private static let longestWait = UInt64.seconds(120)
    private static let retryNanoseconds = UInt64.seconds(1)

    private let command: String
    private let folder: String
    private let interruption: Interruption

    /// Nil unless the trial is a drill that may be repeated.
    init?(of plan: PlannedTrial, _ environment: TrialEnvironment) {
        guard plan.isDrill, plan.isFromFile, plan.family == .locks, let command = plan.drillCheck else { return nil }
        self.command = command
        folder = "\(environment.dataFolder)/check-\(plan.number)-\(getpid())"
        interruption = environment.interruption
    }

    /// Keeps the first command from striking sick servers, and shows a mistake in the check while that costs nothing.
    func admitDrill() throws {
        guard let failure = failure(within: interruption.patience(nanoseconds: Self.longestWait)) else { return }
        throw DeploymentError("no command ran, because the check of --repeat-drill \(failure)")
    }

    /// Says how it has failed for as long as it may; nil as soon as it succeeds.
    func lastingFailure() -> String? {
        let patience = interruption.patience(nanoseconds: Self.longestWait)
        var latest: String?
        while let failure = failure(within: patience) {
            if latest == nil { interruption.report("waiting up to 2 minutes for the check of --repeat-drill") }
            if latest == nil || !patience.isOver { latest = failure }
            let pause = interruption.patience(nanoseconds: Self.retryNanoseconds)
            while !pause.isOver { Pause.milliseconds(20) }
            if patience.isOver { return latest }
        }
        return nil
    }

    private func failure(within patience: Patience) -> String? {
        defer { FileTree.remove(folder) }
        let output = "\(folder)/check.log"
        let input = open("/dev/null", O_RDONLY | O_CLOEXEC)
        defer { close(input) }
        guard (try? AtomicFile.makeFolder(folder)) != nil,
            let process = spawnProcess(["/bin/sh", "-c", command], input: input, output: output, errors: output)
        else { return "couldn't be started" }
        var status: Int32 = 0
        while waitpid(process, &status, WNOHANG) == 0 {
            if patience.isOver {
                kill(-process, SIGKILL)
                waitpid(process, nil, 0)
                return "didn't end"
            }
            Pause.milliseconds(10)
        }
        return status == 0 ? nil : Drill.words(ofStatus: status, output: output)
    }
}
