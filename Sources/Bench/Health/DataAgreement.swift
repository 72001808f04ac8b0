import Records

/// The comparison of the members' digests over all looks.
struct DataAgreement {
    /// Two members, and a kind of digest. Each pair is kept in both orders.
    private struct Pair: Hashable {
        let one: String
        let other: String
        let kind: String
    }

    /// The times at which a pair has differed since it was last equal, and its latest digests.
    private struct Difference {
        var times: [UInt64]
        let one: MemberView.Digest
        let other: MemberView.Digest

        var isProved: Bool {
            // A hash is too costly to be asked for often.
            if one.isExact, one.coversValues { return times.count >= 2 }
            return times.count >= (one.isExact ? 3 : 5) && times[times.count - 1] - times[0] >= 2_000_000_000
        }
    }

    private var differences: [Pair: Difference] = [:]
    /// For each kind, the members whose digest has been equal to another's.
    private var confirmed: [String: Set<String>] = [:]
    /// The members whose values have been equal to another's.
    private var proved: Set<String> = []
    private var latest: UInt64 = 0
    private(set) var hasDigests = false

    mutating func add(_ views: [MemberView], at time: UInt64) {
        latest = time
        let all = views.flatMap { view in view.digests.map { (name: view.name, digest: $0) } }
        if !all.isEmpty { hasDigests = true }
        for (_, comparable) in all.orderedGroups(by: { [$0.digest.kind, $0.digest.point] }) {
            for one in comparable {
                for other in comparable where other.name != one.name {
                    compare(one.digest, other.digest, of: Pair(one: one.name, other: other.name, kind: one.digest.kind))
                }
            }
        }
    }

    private mutating func compare(_ one: MemberView.Digest, _ other: MemberView.Digest, of pair: Pair) {
        if one.value == other.value {
            differences[pair] = nil
            confirmed[pair.kind, default: []].insert(pair.one)
            if one.coversValues { proved.insert(pair.one) }
        } else {
            differences[pair] = Difference(times: (differences[pair]?.times ?? []) + [latest], one: one, other: other)
        }
    }

    private var hasDiverged: Bool { differences.values.contains(where: \.isProved) }

    /// The differences that one unlucky read doesn't explain.
    private var suspect: [Pair: Difference] {
        differences.filter { $1.one.isExact || $1.times.count > 1 }
    }

    var isSuspect: Bool { !suspect.isEmpty }

    /// Whether another look could tell more.
    var isOpen: Bool { !hasDiverged && (isSuspect || differences.values.contains { $0.times.last == latest }) }

    /// - Parameter holders: the number of members whose data has a copy.
    func finding(holders: Int) -> HealthFinding? {
        if let words = Self.words(of: differences.filter(\.value.isProved)) {
            return HealthFinding(
                .failure, .data, words,
                advice:
                    "Save the data of both sides, and find out which is right. Then replace the wrong member."
            )
        }
        if let words = Self.words(of: suspect) {
            return HealthFinding(.unknown, .members, "in too few looks to be sure, \(words)", advice: "Check again.")
        }
        guard holders > 1, hasDigests else { return nil }
        let kinds = confirmed.filter { $0.value.count >= holders }.keys.sorted()
        if proved.count >= holders { return HealthFinding(.ok, .data, "all copies are equal by their hashes") }
        guard kinds.isEmpty else {
            return HealthFinding(.unknown, .data, "all copies have the same \(kinds.listed()); values may still differ")
        }
        let compared = confirmed.values.map(\.count).max() ?? 0
        return HealthFinding(
            .unknown, .data, "\(compared) of \(holders) members could be compared at the same position")
    }

    /// Names the member that differs from the most others; nil without differences.
    private static func words(of differences: [Pair: Difference]) -> String? {
        let ordered = differences.sorted {
            ($0.key.one, $0.key.other, $0.key.kind) < ($1.key.one, $1.key.other, $1.key.kind)
        }
        guard let own = ordered.orderedGroups(by: \.key.one).map(\.members).max(by: { $0.count < $1.count }),
            let (pair, difference) = own.last
        else { return nil }
        return
            "\(pair.one) has other data than \(HealthFinding.few(own.map(\.key.other).uniqued())): at the same position, "
            + "its \(pair.kind) is \(difference.one.value), and not \(difference.other.value)"
    }
}
