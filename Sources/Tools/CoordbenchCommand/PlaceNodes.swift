import Harness
import InputFiles
import LoopbackRuntime
import Placement
import UserText

/// The nodes of the command line, numbered in their order.
struct PlaceNodes {
    private(set) var all: [PlacementNode]
    /// The nodes with the names that were typed, and that are printed.
    private let typed: [PlacementNode]

    /// The maximum value of `--nodes`.
    private static let most = 1_000_000

    /// - Parameter flag: the flag that names a node; with an `s`, the one that counts them.
    init(named: [String], count: Int?, zones: [String], flag: String = "--node") throws {
        guard named.isEmpty || count == nil else {
            throw ScenarioError("name nodes with \(flag) or give their number, not both", at: .commandLine(flag + "s"))
        }
        if let count, !(1...Self.most).contains(count) {
            throw ScenarioError("\(count) nodes; 1 to \(Self.most) are possible", at: .commandLine(flag + "s"))
        }
        guard !named.isEmpty || count != nil else {
            throw ScenarioError("name each node, or give their number with \(flag)s", at: .commandLine(flag))
        }
        var zoneOfName: [String: String] = [:]
        for text in zones {
            let (name, zone) = Self.parts(of: text)
            guard let zone, !zone.isEmpty else {
                throw ScenarioError("'\(text)' names no zone: write ID=ZONE", at: .commandLine("--zone"))
            }
            if let other = zoneOfName.updateValue(zone, forKey: name), other != zone {
                throw ScenarioError("'\(name)' can't be in both \(other) and \(zone)", at: .commandLine("--zone"))
            }
        }
        all =
            try count.map(PlacementNode.numbered)
            ?? named.enumerated().map { index, text in
                let (name, weight) = try Self.node(text, flag)
                return PlacementNode(id: PlacementNodeID(rawValue: UInt32(index)), name: name, weight: weight)
            }
        if !zones.isEmpty {
            all = all.map {
                PlacementNode(
                    id: $0.id, name: $0.name, weight: $0.weight, zone: zoneOfName.removeValue(forKey: $0.name))
            }
        }
        typed = all
        if let stranger = zoneOfName.keys.min() {
            throw ScenarioError("there is no node '\(stranger)'", at: .commandLine("--zone"))
        }
    }

    /// Splits at the last `=`, since a node's name may contain others.
    private static func parts(of text: String) -> (name: String, value: String?) {
        guard let sign = text.lastIndex(of: "=") else { return (text, nil) }
        return (String(text[..<sign]), String(text[text.index(after: sign)...]))
    }

    private static func node(_ text: String, _ flag: String) throws -> (name: String, weight: Int) {
        let (name, weight) = parts(of: text)
        guard !name.isEmpty else {
            throw ScenarioError("'\(text)' has no name: write ID or ID=WEIGHT", at: .commandLine(flag))
        }
        if name.contains(",") { Terminal.warn(["'\(name)' is one node; repeat \(flag) for several"]) }
        guard let weight else { return (name, 1) }
        guard let number = Int(weight), PlacementNode.weights.contains(number) else {
            throw ScenarioError(
                "the weight of '\(name)' can't be '\(weight)': it must be a whole number in "
                    + "\(PlacementNode.weights.lowerBound)...\(PlacementNode.weights.upperBound)",
                at: .commandLine(flag))
        }
        return (name, number)
    }

    /// Gives each host name the address that it stands for, `name/10.0.0.1:11211`, which is what spymemcached hashes.
    mutating func addAddresses() {
        all = all.map { node in
            let host = String(node.name.prefix { $0 != ":" })
            guard !node.name.contains("/"), !node.name.contains("["), !SocketAddress.isNumeric(host) else {
                return node
            }
            guard let address = try? SocketAddress.resolving(host, port: 0).first else {
                Terminal.warn([
                    "'\(host)' has no address here; spymemcached hashes a host name as NAME/IP:PORT, so write it so"
                ])
                return node
            }
            let name = "\(host)/\(address.host)\(node.name.dropFirst(host.count))"
            Terminal.note("note: \(node.name) is hashed as \(name), as spymemcached does")
            return PlacementNode(id: node.id, name: name, weight: node.weight, zone: node.zone)
        }
    }

    func name(of id: PlacementNodeID) -> String { Printable.line(typed[Int(id.rawValue)].name) }

    /// Looks up a node named by `--remove`.
    func id(of name: String) throws -> PlacementNodeID {
        let numbered = Int(name).flatMap { typed.indices.contains($0) && typed[$0].name == name ? typed[$0] : nil }
        guard let id = (numbered ?? typed.first { $0.name == name })?.id else {
            throw ScenarioError("there is no node '\(name)'", at: .commandLine("--remove"))
        }
        return id
    }
}
