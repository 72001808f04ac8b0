import InputFiles
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

extension ClusterEntry {
    /// Whether the nodes talk to each other. Only the servers of balancers don't.
    var hasLinks: Bool { (try? make().roster(nodes: descriptor.defaultNodes)?.degrades) != true }

    /// The open files that the process which starts the nodes may need, if their links are made on demand.
    func openFiles(nodes: Int, _ isolation: PlannedTrial.Isolation) -> Int {
        isolation == .shared ? nodes * (8 + (hasLinks ? 2 * (nodes - 1) : 0)) : 4 * nodes
    }

    /// Refuses a cluster whose links may exceed the limit of open files while it serves.
    func checkOpenFiles(of request: ServeRequest) throws {
        let files = 32 + openFiles(nodes: request.nodes, request.isolation)
        guard system.linksOnDemand, files > OpenFiles.limit else { return }
        throw ScenarioError(
            "\(descriptor.name) on \(request.nodes) nodes may need \(files) open files, and the limit is "
                + "\(OpenFiles.limit); raise it with 'ulimit -Hn', or take fewer nodes", at: .commandLine("--nodes"))
    }
}
