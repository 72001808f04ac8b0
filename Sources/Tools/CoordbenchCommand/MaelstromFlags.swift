import ArgumentParser
import Harness
import SystemFiles

/// The flags that name Maelstrom nodes without a system file.
struct MaelstromFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp("A program that speaks Maelstrom's protocol. Repeatable.", valueName: "program"),
        completion: .file())
    var node: [String] = []

    @Option(help: "Its workload: lin-kv, txn-list-append or txn-rw-register. (default: lin-kv)")
    var workload: String?

    @Option(help: "The guarantee that it is checked against. (default: linearizable or strict-serializable)")
    var promise: String?

    /// Returns the nodes as systems, and forgets them.
    mutating func takeSystems() throws -> [String] {
        defer { (node, workload, promise) = ([], nil, nil) }
        guard !node.isEmpty || (workload ?? promise) == nil else {
            throw ValidationError("--workload and --promise go with --node.")
        }
        let names = SystemFile.Service.workloads.map(\.name)
        guard names.contains(workload ?? names[0]) else {
            throw ValidationError("--workload is one of \(names.joined(separator: ", ")).")
        }
        return node.map {
            "\(workload ?? names[0]):\($0)" + (promise.map { "[\(SystemFile.promiseOption)=\($0)]" } ?? "")
        }
    }
}
