import Deployments
import InputFiles

/// The interface between a program that measures and the program whose nodes it measures, when they are two builds.
///
/// It consists of the arguments of `coordbench node`, the lines `ready` and `members` on its standard streams, the
/// commands and refusals of the client port, and the fields of `INFO`. A change that an older program doesn't
/// understand needs a new ``version``.
package enum NodeInterface {
    package static let version = 1

    /// The output of `coordbench node --interface`.
    package static var greeting: String { "interface \(version) coordbench \(ProgramVersion.current)" }

    /// Asks a program whether it runs nodes of a system that this program can drive.
    ///
    /// - Parameters:
    ///   - system: the system with its options.
    ///   - title: the program's name for display.
    /// - Returns: the program's version.
    /// - Throws: ``BuildError/incompatible(title:reason:)`` with the reason.
    @discardableResult
    package static func check(
        _ executable: String, title: String, system: String, nodes: Int, arguments: [String] = []
    ) throws(BuildError) -> String {
        let words =
            [executable, "node", "--interface", "--system", system, "--id", "0", "--nodes", "\(nodes)"]
            + ["--durability", "memory"] + arguments
        let ended = try ChildProgram.runTool(words, seconds: 30)
        guard ended.status == 0 else {
            let said = ended.output.split(separator: "\n").first.map(String.init) ?? "exit code \(ended.status)"
            let isOlder = said.contains("--interface")
            throw .incompatible(
                title: title,
                reason: isOlder ? "it is older than the first build that can be compared across revisions" : said)
        }
        let greeting = ended.output.split(separator: "\n").last.map { $0.split(separator: " ") } ?? []
        guard greeting.count == 4, greeting[0] == "interface", let theirs = Int(greeting[1]) else {
            throw .incompatible(title: title, reason: "it doesn't say which interface its nodes have")
        }
        guard theirs == version else {
            throw .incompatible(
                title: title,
                reason:
                    "its nodes have interface \(theirs), this program drives interface \(version); measure both with"
                    + " a program from between them")
        }
        return String(greeting[3])
    }
}
