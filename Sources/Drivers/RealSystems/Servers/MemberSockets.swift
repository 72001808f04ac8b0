import Glibc
import Records

/// Which sockets a cluster's members have open, at one moment.
struct MemberSockets {
    /// A TCP socket. Addresses are as `/proc/net/tcp` writes them: `0100007F:1F90`.
    private typealias Entry = (member: Int, local: Substring, remote: Substring)

    /// The members by the targets of their descriptors' links, such as `socket:[4711]`.
    private var members: [String: Int] = [:]

    /// Whether the kernel has answered a question about one socket. A socket that it doesn't know is then closed.
    static let hasDiagnosis = Guarded(false)

    /// - Parameter processes: the processes of each member.
    init(of processes: [[pid_t]]) {
        for (member, own) in processes.enumerated() {
            for folder in own.map({ "/proc/\($0)/fd" }) {
                for name in AtomicFile.names(in: folder) {
                    members[AtomicFile.linkTarget("\(folder)/\(name)") ?? ""] = member
                }
            }
        }
    }

    /// The member that has made an accepted connection.
    func member(connectedFrom source: sockaddr_in, to target: sockaddr_in) -> Int? {
        if let inode = Self.inode(from: source, to: target) { return members["socket:[\(inode)]"] }
        guard !Self.hasDiagnosis.value else { return nil }
        let ports = [source, target].map { UInt16(bigEndian: $0.sin_port) }
        return established.first { [$0.local, $0.remote].map { UInt16($0.suffix(4), radix: 16) } == ports }?.member
    }

    /// The member that listens at an address; nil if none does.
    func member(listeningAt address: sockaddr_in) -> Int? {
        // Without such a connection, the kernel finds the listener that would take it.
        var stranger = address
        stranger.sin_port = UInt16(1).bigEndian
        if let inode = Self.inode(from: address, to: stranger) { return members["socket:[\(inode)]"] }
        let port = UInt16(bigEndian: address.sin_port)
        return sockets(inState: "0A").first { UInt16($0.local.suffix(4), radix: 16) == port }?.member
    }

    /// The inode of the UDP socket at a port; nil if it has been closed.
    static func datagramInode(at port: UInt16) -> String? {
        let ending = ":" + ("000" + String(port, radix: 16, uppercase: true)).suffix(4)
        let rows = ["/proc/net/udp", "/proc/net/udp6"].flatMap { lines(of: $0, with: ending + " ") }.map {
            $0.split(separator: 0x20)
        }
        return rows.first { $0.count > 9 && $0[1].suffix(5).elementsEqual(ending.utf8) }.map {
            String(decoding: $0[9], as: UTF8.self)
        }
    }

    func member(withInode inode: String) -> Int? { members["socket:[\(inode)]"] }

    /// The members that are connected with nothing between them, in both orders.
    var directPairs: [(Int, Int)] {
        let sockets = established
        let ends = Dictionary(sockets.map { ([$0.local, $0.remote], $0.member) }) { first, _ in first }
        return sockets.compactMap { socket in
            ends[[socket.remote, socket.local]].flatMap { $0 == socket.member ? nil : (socket.member, $0) }
        }
    }

    private var established: [Entry] { sockets(inState: "01") }

    /// Reads the kernel's tables of all sockets, which takes tens of milliseconds.
    private func sockets(inState state: String) -> [Entry] {
        ["/proc/net/tcp", "/proc/net/tcp6"].flatMap { Self.lines(of: $0, with: " \(state) ") }
            .compactMap { line in
                let words = line.split(separator: 0x20, maxSplits: 10)
                guard words.count > 9, words[3].elementsEqual(state.utf8) else { return nil }
                let text = { (place: Int) in String(decoding: words[place], as: UTF8.self) }
                // The end of an IPv6 address holds the IPv4 address that it maps.
                return members["socket:[\(text(9))]"].map { ($0, text(1).suffix(13), text(2).suffix(13)) }
            }
    }

    /// Most lines are those of closed connections, of which a load may leave tens of thousands.
    private static func lines(of path: String, with word: String) -> [[UInt8]] {
        guard let file = fopen(path, "re") else { return [] }
        defer { fclose(file) }
        var lines: [[UInt8]] = []
        var line = [CChar](repeating: 0, count: 512)
        while fgets(&line, 512, file) != nil {
            if strstr(line, word) != nil { lines.append(line.withUnsafeBytes { Array($0.prefix(strlen(line))) }) }
        }
        return lines
    }

    /// Asks the kernel for one socket's inode (sock_diag(7)); nil if it doesn't say.
    static func inode(from source: sockaddr_in, to target: sockaddr_in) -> UInt32? {
        let netlink = socket(AF_NETLINK, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 4)
        guard netlink >= 0 else { return nil }
        defer { close(netlink) }
        var message = [UInt8](repeating: 0, count: 1_024)
        return message.withUnsafeMutableBytes { bytes in
            func put<Field: BitwiseCopyable>(_ value: Field, at offset: Int) {
                bytes.storeBytes(of: value, toByteOffset: offset, as: Field.self)
            }
            // An `nlmsghdr` with a request of type SOCK_DIAG_BY_FAMILY, then an `inet_diag_req_v2` without a cookie.
            let (length, type, inodeOffset) = (72, UInt16(20), 84)
            put(UInt32(length), at: 0)
            put((type, UInt16(1)), at: 4)
            put((UInt8(AF_INET), UInt8(IPPROTO_TCP)), at: 16)
            put((UInt32.max, source.sin_port, target.sin_port, source.sin_addr.s_addr), at: 20)
            put(target.sin_addr.s_addr, at: 44)
            put(UInt64.max, at: 64)
            guard send(netlink, bytes.baseAddress, length, 0) == length,
                recv(netlink, bytes.baseAddress, bytes.count, Int32(MSG_DONTWAIT)) >= inodeOffset + 4,
                bytes.load(fromByteOffset: 4, as: UInt16.self) == type
            else { return nil }
            hasDiagnosis.set(true)
            return bytes.load(fromByteOffset: inodeOffset, as: UInt32.self)
        }
    }
}
