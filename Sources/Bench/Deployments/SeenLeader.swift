import UserText

/// A member of running servers that takes writes. A sharded cluster has several.
package struct SeenLeader: Sendable, Hashable {
    /// A text that changes when another member takes over.
    package let identity: String
    /// The address for clients; nil if the servers don't show it.
    let address: (host: String, port: UInt16?)?
    /// The member's own name; nil if it has none.
    let name: String?

    package init(identity: String, address: (host: String, port: UInt16?)?, name: String? = nil) {
        let clean = { (text: String) in Printable.line(String(text.prefix(255))) }
        (self.identity, self.address, self.name) = (
            identity, address.map { (clean($0.host), $0.port) }, name.map(clean)
        )
    }

    private var addressText: String? {
        guard let (host, port) = address, let port else { return nil }
        return "\(host.contains(":") ? "[\(host)]" : host):\(port)"
    }

    /// The leader in a report.
    package var words: String { name ?? addressText ?? address?.host ?? "another member" }

    /// The endings of the names of ``variables(named:)``.
    package static let suffixes = ["", "_HOST", "_PORT", "_NAME"]

    /// The variables in which a drill's command finds the leader.
    package func variables(named start: String) -> [String: String] {
        let all = ["": addressText, "_HOST": address?.host, "_PORT": address?.port.map { "\($0)" }, "_NAME": name]
        return Dictionary(uniqueKeysWithValues: all.compactMapValues(\.self).map { (start + $0, $1) })
    }

    package static func == (left: Self, right: Self) -> Bool { left.identity == right.identity }
    package func hash(into hasher: inout Hasher) { hasher.combine(identity) }
}
