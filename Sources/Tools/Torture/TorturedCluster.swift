import Glibc
import Harness
import LoopbackRuntime
import Records
import Synchronization

/// Node processes that can be killed, paused, damaged and started again.
final class TorturedCluster: Sendable {
    /// Arguments for the next start of a node only.
    private final class NextStart: Sendable {
        let arguments = Mutex<[Int: [String]]>([:])
    }

    let launch: NodeLaunch
    let nodes: any RunningCluster
    private let nextStart = NextStart()

    init(_ launch: NodeLaunch, messages: String) throws(RuntimeError) {
        self.launch = launch
        let usual = launch.processes
        var processes = ProcessCluster.Launch(executable: usual.executable) { [nextStart] node, former, earlierStarts in
            let more = nextStart.arguments.withLock { $0.removeValue(forKey: node) } ?? []
            return usual.arguments(node, former, earlierStarts) + more
        }
        processes.messages = messages
        nodes = try ProcessCluster(count: launch.nodes, launch: processes)
    }

    func restart(_ node: Int, with arguments: [String] = []) throws(RuntimeError) {
        nextStart.arguments.withLock { $0[node] = arguments }
        try nodes.restart(node)
    }

    /// Whether a node's process runs, paused or not.
    func isAlive(_ node: Int) -> Bool {
        let process = nodes.processes[node]
        guard process > 0, let line = try? AtomicFile.read("/proc/\(process)/stat") else { return false }
        // The state follows the name, which is in parentheses and may hold any character.
        guard let end = line.lastIndex(of: UInt8(ascii: ")")), end + 2 < line.count else { return false }
        return line[end + 2] != UInt8(ascii: "Z") && line[end + 2] != UInt8(ascii: "X")
    }

    /// Bytes of memory that a node's process holds now.
    func residentBytes(_ node: Int) -> Int {
        guard let line = try? AtomicFile.read("/proc/\(nodes.processes[node])/statm") else { return 0 }
        let fields = String(decoding: line, as: UTF8.self).split(separator: " ")
        return fields.count > 1 ? (Int(fields[1]) ?? 0) * Int(sysconf(Int32(_SC_PAGESIZE))) : 0
    }
}
