import Glibc

/// An IP address and port, or the path of a Unix socket, and how clients log in there.
public struct SocketAddress: Hashable, Sendable, CustomStringConvertible {
    /// The IPv4 or IPv6 address, or the path.
    public let host: String
    /// The port; 0 for a Unix socket.
    public let port: UInt16
    /// The client's login; nil if none is needed.
    public var login: ServerLogin?
    let family: Int32

    /// The most bytes of a Unix socket's path.
    package static let longestPath = MemoryLayout.size(ofValue: sockaddr_un().sun_path) - 1

    /// Creates an address.
    public init(host: String, port: UInt16) {
        self.host = host
        self.port = port
        family = host.contains(":") ? AF_INET6 : AF_INET
    }

    /// The address of a Unix socket.
    package init(path: String) {
        (host, port, family) = (path, 0, AF_UNIX)
    }

    /// Reads `host:port`, where the host is an IP address or `localhost`, which is 127.0.0.1.
    public init(parsing text: String) throws(RuntimeError) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else {
            throw .invalidAddress(text)
        }
        let name = text[..<colon].filter { $0 != "[" && $0 != "]" }
        let host = name == "localhost" ? "127.0.0.1" : name
        guard Self.isNumeric(host) else { throw .invalidAddress(text) }
        self.init(host: host, port: port)
    }

    /// Whether a host is an IP address in its usual form.
    package static func isNumeric(_ host: String) -> Bool {
        var parsed = in6_addr()
        return inet_pton(AF_INET, host, &parsed) == 1 || inet_pton(AF_INET6, host, &parsed) == 1
    }

    /// The addresses of a host's name, IPv4 first. This may ask a name server and block.
    package static func resolving(_ name: String, port: UInt16) throws(RuntimeError) -> [SocketAddress] {
        var hosts: [String] = []
        let status = lookUp(name, flags: 0) { address, length in
            var text = [CChar](repeating: 0, count: Int(NI_MAXHOST))
            guard getnameinfo(address, length, &text, socklen_t(text.count), nil, 0, NI_NUMERICHOST) == 0 else {
                return
            }
            hosts.append(String(decoding: text.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self))
        }
        // Some containers have no file of hosts.
        if name == "localhost", !hosts.contains("127.0.0.1") { hosts.insert("127.0.0.1", at: 0) }
        guard !hosts.isEmpty else {
            throw .socket(call: "looking up its name", reason: String(cString: gai_strerror(status)))
        }
        return (hosts.filter { !$0.contains(":") } + hosts.filter { $0.contains(":") }).map {
            .init(host: $0, port: port)
        }
    }

    private static func lookUp(_ name: String, flags: Int32, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Void)
        -> Int32
    {
        var hints = addrinfo()
        (hints.ai_flags, hints.ai_socktype) = (flags, Int32(SOCK_STREAM.rawValue))
        var list: UnsafeMutablePointer<addrinfo>?
        let status = getaddrinfo(name, nil, &hints, &list)
        guard status == 0, let list else { return status }
        defer { freeaddrinfo(list) }
        for entry in sequence(first: list, next: { $0.pointee.ai_next }) {
            body(entry.pointee.ai_addr, entry.pointee.ai_addrlen)
        }
        return 0
    }

    /// Any free port on the loopback interface.
    public static let anyLoopback = SocketAddress(host: "127.0.0.1", port: 0)

    /// This address with its port increased by `place`. Port 0 (any free port) stays 0.
    func followed(by place: Int) throws(RuntimeError) -> SocketAddress {
        guard self.port != 0 else { return self }
        guard let port = UInt16(exactly: Int(self.port) + place) else {
            throw .invalidAddress("\(host):\(Int(self.port) + place)")
        }
        return SocketAddress(host: host, port: port)
    }

    /// `host:port`, `[host]:port` or the path.
    public var description: String {
        family == AF_UNIX ? host : family == AF_INET6 ? "[\(host)]:\(port)" : "\(host):\(port)"
    }

    /// Calls a socket function with the address. It fails without a call if the host is no address, since zeros would
    /// stand for all interfaces.
    package func withSockaddr(_ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32) -> Int32 {
        func call<Address>(_ address: Address) -> Int32 {
            withUnsafePointer(to: address) {
                $0.withMemoryRebound(to: sockaddr.self, capacity: 1) { body($0, socklen_t(MemoryLayout<Address>.size)) }
            }
        }
        switch family {
        case AF_UNIX where host.utf8.count <= Self.longestPath:
            var address = sockaddr_un()
            address.sun_family = sa_family_t(AF_UNIX)
            withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: host.utf8) }
            return call(address)
        case AF_INET:
            var address = sockaddr_in()
            (address.sin_family, address.sin_port) = (sa_family_t(AF_INET), port.bigEndian)
            if inet_pton(AF_INET, host == "localhost" ? "127.0.0.1" : host, &address.sin_addr) == 1 {
                return call(address)
            }
        case AF_INET6:
            // Only this call reads a zone, as in `fe80::1%eth0`.
            var address: sockaddr_in6?
            _ = Self.lookUp(host, flags: AI_NUMERICHOST) { found, _ in
                address = UnsafeRawPointer(found).loadUnaligned(as: sockaddr_in6.self)
            }
            address?.sin6_port = port.bigEndian
            if let address { return call(address) }
        default: break
        }
        errno = EADDRNOTAVAIL
        return -1
    }
}
