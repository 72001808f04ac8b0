import CKeeper
import Deployments
import Glibc
import LoopbackRuntime
import Records
import Synchronization

/// A network namespace for each node, for each adapter, and for the load, all linked to one router and to nothing
/// else. Hosts have the numbers of ``Links``.
///
/// This process stays outside. A holder (`chosts.h`) keeps the namespaces, and makes sockets in them.
final class NamespaceNetwork: Sendable {
    private struct Slot: Sendable {
        weak var network: NamespaceNetwork?
        var isTaken = true
    }

    /// RFC 2544 sets these addresses aside for benchmarks.
    private static let addressStart = "198.18."
    private static let thirdBytes = 77...255
    /// The networks by the third byte of their addresses. An entry stays, so that a late dial can't go to the outside.
    private static let slots = Mutex<[UInt8: Slot]>([:])
    private static let ownDevice = RouteSocket.Device(index: 99, name: "eth0")

    let nodes: Range<Int>
    let hosts: [Int]
    /// The cluster's folder.
    let folder: String
    let holder: pid_t
    private let lifeline: Mutex<Int32>
    private let thirdByte: UInt8

    init(nodes count: Int, adapters: Int, in folder: String) throws {
        nodes = 0..<count
        hosts = nodes + (0..<adapters).map(Links.adapter) + [Links.client]
        self.folder = folder
        thirdByte = try Self.takeSlot()
        let (near, far) = try ProcessGroup.socketPair()
        let words = ProcessGroup.thisProgram + [CHOSTS_HOLD_FLAG, "\(hosts.count + 1)", folder]
        let started = spawnProcess(words, input: far, output: "/dev/null", errors: "/dev/null")
        close(far)
        guard let started else {
            close(near)
            throw DeploymentError("no process could be started for the hosts")
        }
        holder = started
        lifeline = Mutex(near)
        do {
            try awaitHolder(at: near)
            try link()
            try prepareCommands()
        } catch {
            FileTree.remove(folder)
            throw DeploymentError(
                """
                'network: hosts' needs user namespaces with networks, and this machine refuses them (\(error))
                  on Ubuntu 24.04: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
                  on other systems: check user.max_user_namespaces and user.max_net_namespaces, and load the module veth
                  in a container: start it with --privileged
                  or take that line out, and let the nodes bind $ADDRESS and dial $PEERS
                """)
        }
        Self.slots.withLock { $0[thirdByte]?.network = self }
    }

    deinit {
        kill(holder, SIGKILL)
        waitpid(holder, nil, 0)
        lifeline.withLock { _ = close($0) }
        Self.slots.withLock { $0[thirdByte] = Slot(isTaken: false) }
    }

    private static func takeSlot() throws -> UInt8 {
        try slots.withLock { slots in
            guard let free = thirdBytes.map({ UInt8($0) }).first(where: { slots[$0]?.isTaken != true }) else {
                throw DeploymentError("at most \(thirdBytes.count) clusters with hosts can run at once")
            }
            slots[free] = Slot()
            return free
        }
    }

    private func awaitHolder(at socket: Int32) throws {
        var report = [UInt8](repeating: 0, count: Int(CHOSTS_REPORT_BYTES))
        guard recv(socket, &report, report.count, Int32(MSG_WAITALL)) > 0 else {
            throw DeploymentError("their holder ended")
        }
        guard report[0] == 0 else { throw DeploymentError(String(decoding: report.prefix { $0 != 0 }, as: UTF8.self)) }
    }

    private func link() throws {
        let router = try routeSocket(of: nil)
        for host in hosts {
            let namespace = open("/proc/\(holder)/fd/\(CHOSTS_FIRST_NETWORK + number(of: host))", O_RDONLY | O_CLOEXEC)
            defer { close(namespace) }
            try router.addPair(
                device(to: host), with: Self.ownDevice, in: namespace, hardwareAddress: hardwareAddress(of: host))
            try router.switchOn(device(to: host))
            let own = try routeSocket(of: host)
            try own.switchOn(.loopback)
            try own.switchOn(Self.ownDevice)
            try own.addAddress(addressBytes(of: host), to: Self.ownDevice)
            try router.addRoute(to: addressBytes(of: host), through: device(to: host))
        }
    }

    // MARK: Names

    /// The number of a host's namespace in the holder; nil stands for the router.
    func number(of host: Int?) -> Int32 { Int32(host.flatMap(hosts.firstIndex) ?? hosts.count) }

    func addressBytes(of host: Int) -> [UInt8] { [198, 18, thirdByte, UInt8(number(of: host) + 1)] }

    func address(of host: Int) -> String { addressBytes(of: host).map { "\($0)" }.joined(separator: ".") }

    func hardwareAddress(of host: Int) -> [UInt8] { [2, 0] + addressBytes(of: host) }

    func name(of host: Int) -> String { host >= 0 ? "n\(host)" : "client\(number(of: host))" }

    /// The router's end of the link to a host.
    func device(to host: Int) -> RouteSocket.Device {
        RouteSocket.Device(index: 100 + number(of: host), name: name(of: host))
    }

    /// The node that another one means by a name or an address; nil if it means none.
    func node(called text: String, by speaker: Int?) -> Int? {
        if ["", "localhost", "0.0.0.0", "::1"].contains(text) || text.hasPrefix("127.") { return speaker }
        return nodes.first { text == address(of: $0) || text == name(of: $0) }
    }

    // MARK: Sockets

    func socket(of host: Int?, domain: Int32, type: __socket_type) throws -> Int32 {
        try lifeline.withLock { holder in
            let made = chosts_socket(holder, number(of: host), domain, Int32(type.rawValue | SOCK_NONBLOCK.rawValue), 0)
            guard made >= 0 else { throw RuntimeError.socket(call: "socket", reason: String(cString: strerror(errno))) }
            return made
        }
    }

    func routeSocket(of host: Int?) throws -> RouteSocket {
        RouteSocket(try socket(of: host, domain: AF_NETLINK, type: SOCK_RAW))
    }

    private static func slot(of address: String) -> Slot? {
        guard address.hasPrefix(addressStart),
            let byte = UInt8(address.dropFirst(addressStart.count).prefix { $0 != "." })
        else { return nil }
        return slots.withLock { $0[byte] }
    }

    /// Whether an address is, or was, one of a cluster's hosts.
    static func covers(_ address: String) -> Bool { slot(of: address) != nil }

    static func owning(_ address: String) -> NamespaceNetwork? { slot(of: address)?.network }

    /// Starts to connect to any address. One of a cluster's hosts is dialled from the load's host there.
    static func connect(to address: SocketAddress) throws -> Int32 {
        guard let slot = slot(of: address.host) else { return try Socket.connect(to: address) }
        guard let network = slot.network else { throw DeploymentError("the host \(address.host) is gone") }
        return try Socket.connect(
            to: address, with: try network.socket(of: Links.client, domain: AF_INET, type: SOCK_STREAM))
    }
}
