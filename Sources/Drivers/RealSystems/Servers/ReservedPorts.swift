import Glibc
import LoopbackRuntime

/// Free ports that stay bound without listening. A server can listen on them, and other searches find them taken.
final class ReservedPorts: Sendable {
    /// The ports of each member.
    let all: [[UInt16]]
    private let sockets: Guarded<[Int32]>

    /// - Parameter hosts: an address of this host for each member.
    init(at hosts: [String], each: Int) throws {
        var held: [(port: UInt16, socket: Int32)] = []
        while held.count < hosts.count * each {
            let address = try Socket.freeAddress(at: hosts[held.count / each])
            if let socket = Socket.hold(address) { held.append((address.port, socket)) }
        }
        sockets = Guarded(held.map(\.socket))
        all = hosts.indices.map { held[$0 * each..<($0 + 1) * each].map(\.port) }
    }

    deinit { release() }

    /// Frees the ports, for a server that may not set `SO_REUSEADDR`.
    func release() {
        for socket in sockets.value { close(socket) }
        sockets.set([])
    }
}
