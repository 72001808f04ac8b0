import Glibc

/// A host's IPv4 interfaces that are up, from which a run chooses the one that its nodes listen on.
package struct HostNetwork: Sendable, Codable, Equatable {
    package struct Interface: Sendable, Codable, Equatable {
        package var name: String
        package var address: UInt32
        package var prefix: Int

        package init(name: String, address: UInt32, prefix: Int) {
            (self.name, self.address, self.prefix) = (name, address, prefix)
        }

        var text: String { [24, 16, 8, 0].map { "\(address >> $0 & 0xFF)" }.joined(separator: ".") }

        func isInSubnet(of other: Interface) -> Bool { (address ^ other.address) >> (32 - other.prefix) == 0 }
    }

    package static let loopback = "127.0.0.1"

    /// Equal for processes that reach each other on loopback.
    package var identity: String
    package var interfaces: [Interface]

    package init(identity: String, interfaces: [Interface]) {
        (self.identity, self.interfaces) = (identity, interfaces)
    }

    /// Reads this process's interfaces.
    package init(identity: String) {
        self.init(identity: identity, interfaces: [])
        var list: UnsafeMutablePointer<ifaddrs>?
        guard getifaddrs(&list) == 0, let list else { return }
        defer { freeifaddrs(list) }
        func number(_ address: UnsafeMutablePointer<sockaddr>) -> UInt32 {
            UInt32(bigEndian: UnsafeRawPointer(address).loadUnaligned(as: sockaddr_in.self).sin_addr.s_addr)
        }
        for entry in sequence(first: list.pointee, next: { $0.ifa_next?.pointee }) {
            guard entry.ifa_flags & UInt32(IFF_UP) != 0, let address = entry.ifa_addr, let mask = entry.ifa_netmask,
                address.pointee.sa_family == AF_INET
            else { continue }
            interfaces.append(
                Interface(
                    name: String(cString: entry.ifa_name), address: number(address),
                    prefix: number(mask).nonzeroBitCount))
        }
    }

    /// Chooses an address for each rank.
    ///
    /// Ranks on one host use loopback. Otherwise each host must have one address that no other has, or one in a subnet
    /// that all share.
    ///
    /// - Parameters:
    ///   - wanted: the user's choice, as a name such as `eth0` or a subnet such as `10.1.0.0/16`.
    ///   - name: describes a rank in a message.
    package static func addresses(
        of ranks: [HostNetwork], wanted: String?, name: (Int) -> String
    ) throws(RankError) -> [String] {
        let hosts = Dictionary(ranks.map { ($0.identity, $0) }) { first, _ in first }.values
        guard wanted != nil || hosts.count > 1 else { return ranks.map { _ in loopback } }
        // An address that several hosts have, such as that of a container bridge, leads to none of the others.
        let uses = Dictionary(hosts.flatMap { Set($0.interfaces.map(\.address)).map { ($0, 1) } }, uniquingKeysWith: +)
        let subnet = wanted.flatMap(subnet)
        var choices = ranks.map { rank in
            rank.interfaces.filter { interface in
                let isWanted = wanted == nil || interface.name == wanted || subnet.map(interface.isInSubnet) == true
                return isWanted && uses[interface.address] == 1
            }
        }
        if wanted == nil, choices.contains(where: { $0.count > 1 }) {
            let shared = choices[0].filter { first in choices.allSatisfy { $0.contains { $0.isInSubnet(of: first) } } }
            if shared.count == 1 { choices = choices.map { [$0.filter { $0.isInSubnet(of: shared[0]) }[0]] } }
        }
        guard let rank = choices.firstIndex(where: { $0.isEmpty || (wanted == nil && $0.count > 1) }) else {
            return choices.map { $0[0].text }
        }
        let all = ranks[rank].interfaces.map { "\($0.name) \($0.text)/\($0.prefix)" }.joined(separator: ", ")
        let lack =
            choices[rank].isEmpty
            ? "no IPv4 address of its own" + (wanted.map { " on \($0)" } ?? "") : "several addresses"
        throw RankError("\(name(rank)) has \(lack) (\(all)); give --interface a name or a subnet that all hosts have")
    }

    private static func subnet(_ text: String) -> Interface? {
        let parts = text.split(separator: "/")
        var address = in_addr()
        guard parts.count == 2, let prefix = Int(parts[1]), (0...32).contains(prefix),
            inet_pton(AF_INET, String(parts[0]), &address) == 1
        else { return nil }
        return Interface(name: text, address: UInt32(bigEndian: address.s_addr), prefix: prefix)
    }
}
