import Records
import UserText

/// What a running server says about itself before a load, and whether it can take that load without harm.
package struct ServerState: Sendable {
    /// The address as the plan has it.
    let address: String
    /// The answer to `INFO`; empty without one.
    package var facts: [String: String] = [:]
    /// Whether the user may not run `INFO`.
    var hidesFacts = false
    /// Whether it is a node of a Redis Cluster that spreads keys over several nodes.
    var isSharded = false

    package init(address: String, facts: [String: String] = [:]) { (self.address, self.facts) = (address, facts) }

    /// What a connection takes in Redis besides its requests, and what an allocator's size classes add to a value.
    private static let bytesOfConnection = 40_000.0
    private static let allocationFactor = 1.25

    private func number(_ name: String) -> Double? {
        facts[name].flatMap { Double($0) }.flatMap { $0.isFinite && $0 >= 0 ? $0 : nil }
    }

    /// The policy by which a full server deletes keys; nil if it never does.
    package var evictionPolicy: String? {
        guard number("maxmemory") ?? 0 > 0, let policy = facts["maxmemory_policy"], policy != "noeviction" else {
            return nil
        }
        return Printable.line(String(policy.prefix(40)))
    }

    /// What tells this server from others. Nodes of coordbench that share a process have the same.
    var run: String? { facts["coordbench_wire_version"] == nil ? facts["run_id"] : nil }

    package var evictedKeys: UInt64? { facts["evicted_keys"].flatMap { UInt64($0) } }

    /// What couldn't be checked.
    var doubt: String? {
        hidesFacts
            ? "this user may not run INFO on \(address), so it isn't known whether the load makes it evict keys" : nil
    }

    /// `sentinel` or `cluster` if the load's keys are on other servers than this one; otherwise nil.
    func mode(keyPrefix: String?) -> String? {
        if facts["redis_mode"] == "sentinel" || facts["server_mode"] == "sentinel" { return "sentinel" }
        // The keys of one hash tag are all on one node, which a single address leads to.
        let tag = keyPrefix?.drop { $0 != "{" }.dropFirst() ?? ""
        return isSharded && (tag.first == "}" || !tag.contains("}")) ? "cluster" : nil
    }

    package func check(_ trial: PlannedTrial, allowsEviction: Bool) throws(TrialError) {
        let isFollowed = ServerIdentity.managed.contains(trial.systemName) && trial.variant != trial.systemName
        if isSharded, !isFollowed, trial.connect.count > 1 || mode(keyPrefix: trial.workload.keyPrefix) != nil {
            throw .redisCluster(address: address)
        }
        if !isFollowed, mode(keyPrefix: nil) == "sentinel" { throw .sentinel(address: address) }
        if let most = number("maxclients"), let present = number("connected_clients"),
            present + Double(trial.clients) > most
        {
            throw .refusesConnection(
                address: address,
                reason:
                    "it takes \(MetricText.number(most)) clients (maxclients) and has \(MetricText.number(present)), and "
                    + "the load has \(trial.clients) more")
        }
        if !allowsEviction, let danger = evictionDanger(trial) { throw .wouldEvict(address: address, reason: danger) }
    }

    /// Why the load would make the server evict keys of its users; nil if it wouldn't.
    private func evictionDanger(_ trial: PlannedTrial) -> String? {
        let holdsKeys = facts.contains {
            $0.key.hasPrefix("db") && $0.value.hasPrefix("keys=") && !$0.value.hasPrefix("keys=0,")
        }
        guard let policy = evictionPolicy, holdsKeys, let most = number("maxmemory") else { return nil }
        let room = max(0, most - (number("used_memory") ?? most))
        let situation = "it evicts keys when it is full (\(policy)) and has \(Quantity.describe(bytes: room)) left"
        if trial.workload.mix.kinds.contains("append") {
            return "\(situation), and appended values grow without a bound"
        }
        let connections =
            Double(trial.clients) * (Self.bytesOfConnection + 2 * Double(trial.inFlight) * trial.meanValueBytes)
        let needed = Self.allocationFactor * trial.storedBytes + connections
        return needed > room ? "\(situation), and the load takes about \(Quantity.describe(bytes: needed))" : nil
    }
}
