import Glibc
import Records

/// Which sockets a cluster's members have open, at one moment.
struct MemberSockets {
    /// An established TCP socket. Addresses are as `/proc/net/tcp` writes them: `0100007F:1F90`.
    private typealias Established = (member: Int, local: Substring, remote: Substring)

    /// The members by the targets of their descriptors' links, such as `socket:[4711]`.
    private var members: [String: Int] = [:]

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
        let ports = [source, target].map { UInt16(bigEndian: $0.sin_port) }
        return established.first { [$0.local, $0.remote].map { UInt16($0.suffix(4), radix: 16) } == ports }?.member
    }

    /// Two members that are connected with nothing between them; nil if there are none.
    var directPair: (Int, Int)? {
        let sockets = established
        let ends = Dictionary(sockets.map { ([$0.local, $0.remote], $0.member) }) { first, _ in first }
        return sockets.lazy.compactMap { socket in
            ends[[socket.remote, socket.local]].flatMap { $0 == socket.member ? nil : (socket.member, $0) }
        }.first
    }

    /// Reads the kernel's tables of all sockets, which takes tens of milliseconds.
    private var established: [Established] {
        ["/proc/net/tcp", "/proc/net/tcp6"].flatMap { ((try? AtomicFile.read($0)) ?? []).split(separator: 0x0A) }
            .compactMap { line in
                let words = line.split(separator: 0x20, maxSplits: 10)
                guard words.count > 9, words[3].elementsEqual("01".utf8) else { return nil }
                let text = { (place: Int) in String(decoding: words[place], as: UTF8.self) }
                // The end of an IPv6 address holds the IPv4 address that it maps.
                return members["socket:[\(text(9))]"].map { ($0, text(1).suffix(13), text(2).suffix(13)) }
            }
    }

    /// Asks the kernel for one socket's inode (sock_diag(7)); nil if it doesn't say.
    private static func inode(from source: sockaddr_in, to target: sockaddr_in) -> UInt32? {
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
            return bytes.load(fromByteOffset: inodeOffset, as: UInt32.self)
        }
    }
}
