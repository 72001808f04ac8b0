import Health

extension RedisInspector {
    func failover(among shards: [MemberGroup]) -> HealthFinding? {
        guard !shards.isEmpty, shards.allSatisfy({ !$0.leaders.isEmpty }) else { return nil }
        let spares = shards.map {
            (primary: $0.leaders[0].name, count: $0.members.count { $0.role == .follower && $0.isSound })
        }
        let bare = spares.filter { $0.count == 0 }.map(\.primary)
        if !bare.isEmpty,
            holders.contains(where: { $0.facts["role"] == nil })
                || shards.contains(where: { $0.members.contains(where: \.isHidden) })
        {
            return HealthFinding(.unknown, .failover, "the replicas aren't shown to this login")
        }
        if !bare.isEmpty, shards.contains(where: { $0.members.contains(where: \.mayBeSound) }) {
            return .unaskedReplicas
        }
        guard bare.isEmpty else {
            return HealthFinding(
                .warning, .failover, "no replica could take over from \(HealthFinding.few(bare))",
                advice: "Add a replica that may be promoted, or repair one.")
        }
        guard mode != .cluster || shards.count >= 3 else {
            return HealthFinding(
                .warning, .failover, "after the failure of a primary, the others are no majority to replace it",
                advice: "Run at least 3 primaries.", source: "Redis's cluster specification")
        }
        let least = spares.map(\.count).min() ?? 0
        let replicas = "\(least) \(least == 1 ? "replica" : "replicas")"
        return HealthFinding(
            .ok, .failover,
            mode == .single
                ? "\(replicas) could be promoted by hand"
                : "\(replicas) can take over from \(mode == .cluster ? "each" : "the") primary")
    }

    /// The settings by which a shard would be stuck after a replica's promotion. Passwords are only compared.
    static func successors(among shard: [Sighting], replicas: Int) -> [HealthFinding] {
        var findings: [HealthFinding] = []
        for next in shard where next.member.role == .follower {
            if next.number("min-slaves-to-write") ?? 0 >= Double(replicas), next.number("min-slaves-max-lag") ?? 0 > 0 {
                findings.append(
                    HealthFinding(
                        .warning, .failover, "\(next.member.name) would have too few replicas to take writes",
                        advice: "Add a replica, or lower min-replicas-to-write."))
            }
            guard let password = next.facts["requirepass"], !password.isEmpty else { continue }
            for other in shard where other.member.name != next.member.name && other.facts["masteruser"] ?? "" == "" {
                guard other.facts["requirepass"] != nil, other.facts["masterauth"] != password else { continue }
                findings.append(
                    HealthFinding(
                        .warning, .failover, "\(other.member.name) may lack the password to follow a new primary",
                        advice: "Its masterauth isn't the others' requirepass. Check that they accept it."))
            }
        }
        return findings
    }
}
