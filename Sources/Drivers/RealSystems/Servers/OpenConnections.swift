import Glibc
import LoopbackRuntime
import Records

/// The established TCP connections of all programs on this host, at one moment.
struct OpenConnections {
    /// The number of connections to each address, which is written as in `/proc/net/tcp`: `0100007F:1F90`.
    private var counts: [String: Int] = [:]

    init() {
        for table in ["/proc/net/tcp", "/proc/net/tcp6"] {
            for line in ((try? AtomicFile.read(table)) ?? []).split(separator: 0x0A) {
                let words = line.split(separator: 0x20, maxSplits: 4)
                guard words.count > 3, words[3].elementsEqual("01".utf8) else { continue }
                counts[String(decoding: words[2], as: UTF8.self), default: 0] += 1
            }
        }
    }

    func count(to address: SocketAddress) -> Int {
        func hex(_ number: UInt32, digits: Int) -> String {
            String((String(repeating: "0", count: digits) + String(number, radix: 16, uppercase: true)).suffix(digits))
        }
        var words: [UInt32] = []
        _ = address.withSockaddr { socket, _ in
            let family = Int32(socket.pointee.sa_family)
            let offsets = family == AF_INET ? [4] : family == AF_INET6 ? [8, 12, 16, 20] : []
            words = offsets.map { UnsafeRawPointer(socket).loadUnaligned(fromByteOffset: $0, as: UInt32.self) }
            return 0
        }
        let name = words.map { hex($0, digits: 8) }.joined() + ":" + hex(UInt32(address.port), digits: 4)
        // Java reaches an IPv4 address through the IPv6 address that maps it.
        return counts[name, default: 0] + counts["0000000000000000FFFF0000" + name, default: 0]
    }
}
