import CSeccomp
import Deployments
import Glibc
import Records

/// Counts the connections by which adapters occupy a server.
enum AdapterConnections {
    /// The place of `tcpi_bytes_received` in the kernel's `tcp_info`, which is longer than the C library's.
    private static let bytesReceivedOffset = 128

    /// Leaves out those on which nothing has arrived. A server that hangs or is cut off has spent nothing on them.
    static func count() -> Int {
        let adapters = ProcessGroup.descendants(of: getpid()).filter { Adapters.place(of: $0) != nil }
        return adapters.reduce(0) { $0 + count(of: $1) }
    }

    static func count(of process: pid_t) -> Int {
        let folder = "/proc/\(process)/fd"
        return AtomicFile.names(in: folder).count { name in
            guard AtomicFile.linkTarget("\(folder)/\(name)")?.hasPrefix("socket:") == true else { return false }
            return Int32(name).map { !isUnanswered($0, of: process) } ?? false
        }
    }

    /// False unless the kernel says so.
    private static func isUnanswered(_ descriptor: Int32, of process: pid_t) -> Bool {
        let socket = cseccomp_copy_descriptor(process, descriptor)
        guard socket >= 0 else { return false }
        defer { close(socket) }
        var facts = [UInt8](repeating: 0, count: bytesReceivedOffset + 8)
        var length = socklen_t(facts.count)
        guard getsockopt(socket, Int32(IPPROTO_TCP), TCP_INFO, &facts, &length) == 0, length == facts.count else {
            return false
        }
        return facts[bytesReceivedOffset...].allSatisfy { $0 == 0 }
    }
}
