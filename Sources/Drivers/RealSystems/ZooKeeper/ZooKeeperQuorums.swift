import Health

/// Hierarchical quorums. They need over half of the weight in over half of the groups.
struct ZooKeeperQuorums {
    private let groups: [[(identity: String, weight: Int)]]

    /// Reads lines such as `group.1=1:2:3` and `weight.1=2`; nil if there is no group.
    init?(_ configuration: String) {
        let facts = ZooKeeperInspector.facts(in: configuration, separator: "=")
        let all = facts.filter { $0.key.hasPrefix("group.") }.map { _, numbers in
            numbers.split(separator: ":").map { number in
                (identity: "server.\(number)", weight: Int(facts["weight.\(number)"].flatMap { UInt32($0) } ?? 1))
            }
        }
        groups = all.filter { $0.contains { $0.weight > 0 } }
        if groups.isEmpty { return nil }
    }

    private func isQuorum(_ identities: [String]) -> Bool {
        let won = groups.count { group in
            group.map { identities.contains($0.identity) ? $0.weight : -$0.weight }.reduce(0, +) > 0
        }
        return 2 * won > groups.count
    }

    func failover(among members: [MemberLook]) -> HealthFinding {
        let up = members.filter { !$0.isDown && $0.trouble == nil }
        let needed = up.filter { member in !isQuorum(up.map(\.identity).filter { $0 != member.identity }) }
        guard !needed.isEmpty else {
            return HealthFinding(
                .unknown, .failover, "its weights allow the loss of any one voter; more wasn't examined")
        }
        return HealthFinding(
            .warning, .failover, "by its weights, there is no quorum without \(HealthFinding.few(needed.map(\.name)))",
            advice: "Spread the groups and weights evenly.")
    }
}
