import UserText

/// A member of running servers that takes writes. A sharded cluster has several.
package struct SeenLeader: Sendable, Hashable {
    /// A text that changes when another member takes over.
    let identity: String
    /// The address for clients; nil if the servers don't show it.
    let address: (host: String, port: UInt16)?
    /// The member's own name; nil if it has none.
    let name: String?

    package init(identity: String, address: (host: String, port: UInt16)?, name: String? = nil) {
        let clean = { (text: String) in Printable.line(String(text.prefix(255))) }
        (self.identity, self.address, self.name) = (
            identity, address.map { (clean($0.host), $0.port) }, name.map(clean)
        )
    }

    private var addressText: String? {
        address.map { "\($0.host.contains(":") ? "[\($0.host)]" : $0.host):\($0.port)" }
    }

    /// The leader in a report.
    var words: String { name ?? addressText ?? "another member" }

    /// The start of the names of ``variables``.
    static let variable = "COORDBENCH_LEADER"

    /// The variables in which a drill's command finds the leader.
    var variables: [String: String] {
        let all = ["": addressText, "_HOST": address?.host, "_PORT": address.map { "\($0.port)" }, "_NAME": name]
        return Dictionary(uniqueKeysWithValues: all.compactMapValues(\.self).map { (Self.variable + $0, $1) })
    }

    package static func == (left: Self, right: Self) -> Bool { left.identity == right.identity }
    package func hash(into hasher: inout Hasher) { hasher.combine(identity) }
}
