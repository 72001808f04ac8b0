import Records

// Tells a split cluster from one that is changing its leader or its members.
extension MemberHistory {
    /// The time for which sound servers may differ, in nanoseconds. A former primary can lead for another 12 s.
    private static let grace: UInt64 = 15_000_000_000

    /// The disagreements of the last look, and whether each has outlasted its grace.
    var disagreements: [(disagreement: Disagreement, isLasting: Bool)] {
        let (now, look) = looks[looks.count - 1]
        return Disagreement.all(among: look.views).map { current in
            let since = looks.reversed().prefix { Disagreement.all(among: $0.look.views).contains(current) }.last?.time
            return (current, current.topic == .cluster || now - (since ?? now) >= Self.grace)
        }
    }

    /// Whether further looks could decide if the members agree.
    var isInDispute: Bool {
        let all = disagreements
        return !all.contains(where: \.isLasting) && (!all.isEmpty || data.isOpen)
    }

    var findingsOnAgreement: [HealthFinding] {
        let findings = disagreements.map { disagreement, isLasting in
            isLasting
                ? HealthFinding(.failure, .members, disagreement.words, advice: disagreement.advice)
                : HealthFinding(
                    .unknown, .members, "for now, \(disagreement.words)",
                    advice: "That is normal for a few seconds after an election. Check again.")
        }
        return findings.isEmpty ? [data.finding(holders: last.holders)].compactMap(\.self) : findings
    }

    /// The findings that stand, from those at the check's start, at its end, and of its load.
    func conclusion(first: [HealthFinding], last: [HealthFinding], load: [HealthFinding]) -> [HealthFinding] {
        let earlier = Set(first.compactMap(\.passingState))
        var all = last.filter { $0.passingState.map(earlier.contains) ?? true }
        if load.contains(where: { $0.subject == .writes }) {
            all.removeAll { $0.subject == .writes && $0.level == .unknown }
        }
        // These findings take the servers for one cluster with one history.
        if !disagreements.isEmpty || data.isOpen || all.contains(where: { $0.subject == .data && $0.counts }) {
            all.removeAll { [.failover, .elections, .lag, .replication].contains($0.subject) && !$0.counts }
        }
        return all + load
    }
}
