import Deployments
import Glibc
import LoopbackRuntime

/// Free ports for the members of a cluster, which no other run takes while the cluster lives.
///
/// A port is unbound while its member starts or is down. So the ports lie below those that Linux hands out by
/// default, and runs claim them from each other by the names of abstract sockets.
final class ReservedPorts: Sendable {
    /// Ports that are 10,000 higher, as a Redis Cluster derives them, are still below those of Linux.
    /// `Socket.listen` heeds no claim, so the range must end below the ports that it chooses.
    static let range: Range<UInt16> = 12_000..<15_000

    /// The ports of each member.
    let all: [[UInt16]]
    private let claims: [Int32]
    /// The ports stay bound without listening. A server with `SO_REUSEADDR` can listen on them.
    private let sockets: Guarded<[Int32]>

    /// - Parameter hosts: an address of this host for each member.
    init(at hosts: [String], each: Int) throws {
        var held: [(port: UInt16, claim: Int32, socket: Int32)] = []
        for port in Self.range.shuffled() where held.count < hosts.count * each {
            guard let claim = Self.claim(port) else { continue }
            let address = SocketAddress(host: hosts[held.count / each], port: port)
            if Socket.isUnused(address), let socket = Socket.hold(address) {
                held.append((port, claim, socket))
            } else {
                close(claim)
            }
        }
        claims = held.map(\.claim)
        sockets = Guarded(held.map(\.socket))
        let isComplete = held.count == hosts.count * each
        all = isComplete ? hosts.indices.map { held[$0 * each..<($0 + 1) * each].map(\.port) } : []
        guard isComplete else {
            throw DeploymentError(
                "no free port from \(Self.range.lowerBound) to \(Self.range.upperBound - 1) "
                    + "can be bound at \(hosts[held.count / each])")
        }
    }

    deinit {
        release()
        for claim in claims { close(claim) }
    }

    /// Unbinds the ports, for a server that may not set `SO_REUSEADDR`. They stay claimed.
    func release() {
        for socket in sockets.value { close(socket) }
        sockets.set([])
    }

    /// Returns a socket that holds the claim until it is closed; nil if another cluster has the port.
    private static func claim(_ port: UInt16) -> Int32? {
        let descriptor = socket(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { return nil }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: "\0coordbench port \(port)".utf8) }
        let status = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        if status == 0 { return descriptor }
        close(descriptor)
        return nil
    }
}
