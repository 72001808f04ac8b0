import Deployments
import Glibc
import Records

/// Counts the sockets of all adapters. One that waits for a frozen server becomes a session when that resumes.
enum AdapterConnections {
    static func count() -> Int {
        let adapters = ProcessGroup.descendants(of: getpid()).filter { Adapters.place(of: $0) != nil }
        let links = adapters.flatMap { process in
            let folder = "/proc/\(process)/fd"
            return AtomicFile.names(in: folder).compactMap { AtomicFile.linkTarget("\(folder)/\($0)") }
        }
        return Set(links).count { $0.hasPrefix("socket:") }
    }
}
