import Deployments
import ProtocolKit
import UserText

/// The facts that an external server reports about itself.
package struct ServerIdentity: Sendable, Hashable {
    /// The name of the program in result rows: `redis`, `valkey`, or one of coordbench's own systems.
    package var system: String
    /// Its version; nil for coordbench's own nodes.
    package var version: String?
    /// The durability of acknowledged writes; nil if the server doesn't report it.
    package var durability: Durability?
    /// Whether a Redis server keeps an append-only file.
    var hasLog = false
    /// Its place among the servers that balancers use; nil for other servers.
    package var pool: PoolPlace?

    package struct PoolPlace: Sendable, Hashable {
        package var number: Int
        package var size: Int
    }

    /// Servers that identify as Redis for compatibility and also report their own name.
    private static let relatives = ["valkey", "dragonfly", "keydb", "kvrocks"]

    /// All names that such a server may have.
    package static let names = ["redis"] + relatives

    /// The names of those that coordbench can also start, and follow through Sentinel or a Redis Cluster.
    package static let managed = ServerURL.redisSchemes

    /// Parses the response to `INFO`; nil if it doesn't identify the server.
    init?(facts: [String: String]) {
        if let system = facts["system"], facts["coordbench_wire_version"] != nil {
            self.system = Self.word(system)
            durability = facts["durability"].flatMap(Durability.init)
            if let number = facts["node"].flatMap({ Int($0) }), let size = facts["pool_size"].flatMap({ Int($0) }) {
                pool = PoolPlace(number: number, size: size)
            }
            return
        }
        let relative = Self.relatives.first { facts["\($0)_version"] != nil || facts["server_name"] == $0 }
        guard relative != nil || facts["redis_version"] != nil else { return nil }
        system = relative ?? "redis"
        version = (facts["\(system)_version"] ?? facts["redis_version"]).map(Self.word)
        hasLog = facts["aof_enabled"] == "1"
        // Only the configuration shows whether a log is synced before a response.
        durability = facts["aof_enabled"] == "0" ? .memory : nil
    }

    private static func word(_ text: String) -> String { Printable.line(String(text.prefix(60))) }

    /// `redis 7.0.15`
    package var title: String { system + (version.map { " \($0)" } ?? "") }
}
