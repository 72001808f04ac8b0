import ByteCoding
import ProtocolKit
import RESP

// What clients of Redis Cluster ask before their first request. A cluster is described as one shard with all slots.

extension NodeHost {
    private static let lastSlot: Int64 = 16_383

    /// Commands whose first argument is their key, with their numbers of words; a negative one is a minimum.
    private static let commandsOnKeys: [(name: String, words: Int64)] = [
        ("get", 2), ("set", -3), ("setnx", 3), ("del", 2), ("append", 3), ("cas", 4), ("incr", 2), ("decr", 2),
        ("incrby", 3), ("decrby", 3), ("pttl", 2), ("pexpire", 3),
    ]

    /// The answer to `COMMAND`: where the key stands in those of the commands that the service has.
    var keyCommands: [RESPValue] {
        Self.commandsOnKeys.filter { serviceHas($0.name) }.map { name, words in
            let flag = RESPValue.simple(name == "get" || name == "pttl" ? "readonly" : "write")
            let (key, none) = (RESPValue.integer(1), RESPValue.array([]))
            return .array([.bulk(Bytes(name)), .integer(words), .array([flag]), key, key, key, none, none, none, none])
        }
    }

    private func serviceHas(_ name: String) -> Bool {
        Bytes("\(name)\r\n").withUnsafeBytes { line in
            guard case .command(let command, _)? = try? RESPCommandParser().parse(line) else { return false }
            if case .unknownCommand? = objection(to: command) { return false }
            return true
        }
    }

    /// The answer to `CLUSTER`. It describes one shard, whose master is the leader.
    func describeCluster(_ command: RESPCommand) -> RESPValue {
        // Without a leader, any node serves or refuses as well as another.
        let leader = status.leader
        let other = peers.first { $0.id == leader && $0.id != configuration.id && $0.clientAddress != nil }
        let (id, address) = (other?.id ?? configuration.id, other?.clientAddress ?? clientAddress)
        switch command.count == 2 ? command.text(1).uppercased() : "" {
        case "SLOTS":
            let node = RESPValue.array([
                .bulk(Bytes(address.host)), .integer(Int64(address.port)), .bulk(Bytes(name(of: id))),
            ])
            return .array([.array([.integer(0), .integer(Self.lastSlot), node])])
        case "NODES":
            let flags = id == configuration.id ? "myself,master" : "master"
            return .bulk(
                Bytes(
                    "\(name(of: id)) \(address.host):\(address.port)@0 \(flags) - 0 0 1 connected 0-\(Self.lastSlot)\n")
            )
        case "INFO":
            let lines = [
                "cluster_state:ok", "cluster_slots_assigned:\(Self.lastSlot + 1)", "cluster_known_nodes:\(peers.count)",
                "cluster_size:1",
            ]
            return .bulk(Bytes(lines.map { $0 + "\r\n" }.joined()))
        case "MYID": return .bulk(Bytes(name(of: configuration.id)))
        default: return .error("ERR unknown subcommand; CLUSTER has SLOTS, NODES, INFO and MYID")
        }
    }

    /// A node's name in the form of Redis Cluster: 40 hexadecimal digits.
    private func name(of node: NodeID) -> String {
        let digits = String(configuration.cluster, radix: 16) + String(0x1_0000_0000 + UInt64(node.rawValue), radix: 16)
        return String(repeating: "0", count: 40 - digits.count) + digits
    }
}
