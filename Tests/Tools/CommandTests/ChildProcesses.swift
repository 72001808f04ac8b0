import Foundation
import Glibc

/// The nodes that a running `coordbench` has started.
enum ChildProcesses {
    /// The live children of a process, sorted by ID.
    static func of(_ parent: pid_t) -> [pid_t] {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/proc")) ?? []
        return names.compactMap { pid_t($0) }.filter { process in
            guard let text = try? String(contentsOfFile: "/proc/\(process)/stat", encoding: .utf8),
                let end = text.lastIndex(of: ")")
            else { return false }
            let fields = text[end...].dropFirst(2).split(separator: " ")
            return fields.count > 1 && fields[0] != "Z" && pid_t(fields[1]) == parent
        }.sorted()
    }

    /// The sockets and files that a process has open.
    static func descriptors(of process: pid_t) -> Int {
        ((try? FileManager.default.contentsOfDirectory(atPath: "/proc/\(process)/fd")) ?? []).count
    }

    /// Calls `body` on a new thread once `clients` clients are connected to one of the parent's nodes.
    ///
    /// That node comes first in the list. `body` is not called if the parent exits first.
    static func whenLoaded(
        _ parent: pid_t, nodes: Int, clients: Int, _ body: @escaping @Sendable ([pid_t]) -> Void
    ) {
        Thread.detachNewThread {
            while kill(parent, 0) == 0 {
                let loads = of(parent).map { (process: $0, descriptors: descriptors(of: $0)) }
                    .sorted { $0.descriptors > $1.descriptors }
                if loads.count == nodes, let first = loads.first, first.descriptors > clients {
                    return body(loads.map(\.process))
                }
                usleep(20_000)
            }
        }
    }
}
