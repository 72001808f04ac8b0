import Deployments
import LoadGeneration

extension ChildProgram {
    /// Runs a program that makes or examines a build.
    static func runTool(
        _ words: [String], log: String? = nil, seconds: Int? = nil, interruption: Interruption? = nil
    ) throws(BuildError) -> Ended {
        do {
            return try run(words, log: log, seconds: seconds, interruption: interruption)
        } catch {
            switch error {
            case .cannotStart(let program, let reason): throw .toolMissing(program, reason: reason)
            case .cannotLog(let path, let reason): throw .cannotKeep(path: path, reason: reason)
            }
        }
    }
}
