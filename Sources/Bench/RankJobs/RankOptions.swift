import Harness
import InputFiles

/// The user's choices for a job's ranks.
package struct RankOptions: Sendable, Equatable {
    /// The ranks that host nodes, in turn; nil for the last ones.
    package var nodeRanks: [Int]?
    /// The ranks that make load; nil for all that host no node.
    package var loadRanks: [Int]?
    /// The name or subnet of the interface that nodes listen on.
    package var interface: String?
    /// The folder on each host under which nodes keep their logs.
    package var folder: String?
    /// Whether real systems may listen on the network without authentication.
    package var opensServers = false

    package init() {}

    /// Reads a list such as `0,2-4`.
    package static func ranks(_ text: String, flag: String, size: Int) throws(ScenarioError) -> [Int] {
        var ranks: [Int] = []
        for part in text.split(whereSeparator: { $0 == "," || $0 == " " }) {
            let ends = part.replacing("..", with: "-").split(separator: "-", omittingEmptySubsequences: false).map {
                Int($0)
            }
            guard ends.count <= 2, let first = ends[0], let last = ends[ends.count - 1], first <= last else {
                throw ScenarioError("'\(text)' is no list of ranks; for example 0,2-4", at: .commandLine(flag))
            }
            guard last < size else {
                throw ScenarioError(
                    "there is no rank \(last); the job has ranks 0 to \(size - 1)", at: .commandLine(flag))
            }
            ranks += first...last
        }
        guard !ranks.isEmpty else { throw ScenarioError("name at least one rank", at: .commandLine(flag)) }
        return ranks
    }
}
