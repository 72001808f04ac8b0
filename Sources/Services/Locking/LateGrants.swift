import Verification

/// Judges the tokens of grants that have arrived after their leases.
///
/// Such a user never holds the lock for sure, but it may still write. A library that draws the token in a second step
/// can give it one that outranks its successor's.
enum LateGrants {
    /// A late grant whose token is no lower than that of a hold which outlasted its arrival; nil if there is none.
    ///
    /// Tokens follow the order of grants. So the late one was either made during that hold, or has a wrong token.
    ///
    /// - Complexity: O(n log n).
    static func staleToken(in late: [LockHoldRecord], beside holds: some Sequence<LockHoldRecord>) -> Counterexample? {
        guard !late.isEmpty else { return nil }
        var earlier = holds.filter { !$0.isShared }.sorted { $0.released > $1.released }[...]
        var lowest: [UInt32: LockHoldRecord] = [:]
        for grant in late.filter({ !$0.isShared }).sorted(by: { $0.granted > $1.granted }) {
            while let hold = earlier.first, hold.released > grant.granted {
                earlier.removeFirst()
                if hold.token <= lowest[hold.lock]?.token ?? .max { lowest[hold.lock] = hold }
            }
            if let hold = lowest[grant.lock], hold.token <= grant.token { return example(grant, hold) }
        }
        return nil
    }

    private static func example(_ grant: LockHoldRecord, _ hold: LockHoldRecord) -> Counterexample {
        Counterexample(
            summary: "fencing: a grant of lock \(grant.lock) came after its lease with token \(grant.token), "
                + "and the next holder had token \(hold.token)",
            events: [
                .init(
                    actor: "client \(grant.user)", label: "acquire lock \(grant.lock) → token \(grant.token)",
                    startNanoseconds: grant.requested, endNanoseconds: grant.granted, isOffender: true),
                .init(
                    actor: "client \(hold.user)", label: "holds lock \(hold.lock) with token \(hold.token)",
                    startNanoseconds: hold.granted, endNanoseconds: hold.released),
            ])
    }
}
