import Verification

/// The holds whose release the server has answered with "not the holder" while their lease lasted.
///
/// The answer alone breaks no promise: a server that has restarted may forget a lock, and keep it closed until the
/// lease is over. But a grant before then shows that the holder had lost the lock at a time that it couldn't know.
struct DeniedReleases: Sendable {
    struct Denial: Sendable {
        /// Its `released` is the end of its lease.
        var hold: LockHoldRecord
        var sent: UInt64
        var received: UInt64
    }

    /// The holds of one lock that are all shared, or all exclusive.
    private struct Group: Hashable {
        var lock: UInt32
        var isShared: Bool
    }

    private(set) var denials: [Denial] = []

    var count: Int { denials.count }

    /// - Parameter hold: a hold that ends with its lease.
    mutating func add(_ hold: LockHoldRecord, sent: UInt64, received: UInt64) {
        denials.append(Denial(hold: hold, sent: sent, received: received))
    }

    /// Keeps only the leases that end last, which is all that later grants depend on.
    mutating func settle() {
        var longest: [Group: Denial] = [:]
        for denial in denials { Self.keep(denial, in: &longest) }
        denials = longest.values.sorted { ($0.hold.lock, $0.hold.user) < ($1.hold.lock, $1.hold.user) }
    }

    private static func keep(_ denial: Denial, in longest: inout [Group: Denial]) {
        let group = Group(lock: denial.hold.lock, isShared: denial.hold.isShared)
        if longest[group]?.hold.released ?? 0 < denial.hold.released { longest[group] = denial }
    }

    /// The first grant within the lease of a denied hold; nil if there is none.
    ///
    /// - Complexity: O(n log n).
    func loss(to holds: some Sequence<LockHoldRecord>) -> Counterexample? {
        var later = denials.sorted { $0.hold.granted < $1.hold.granted }[...]
        var longest: [Group: Denial] = [:]
        for hold in holds.sorted(by: { $0.granted < $1.granted }) {
            while let denial = later.first, denial.hold.granted < hold.granted {
                Self.keep(denial, in: &longest)
                later.removeFirst()
            }
            for isShared in [false, true] where !(isShared && hold.isShared) {
                guard let denial = longest[Group(lock: hold.lock, isShared: isShared)] else { continue }
                if hold.granted < denial.hold.released { return Self.example(denial, hold) }
            }
        }
        return nil
    }

    private static func example(_ denial: Denial, _ next: LockHoldRecord) -> Counterexample {
        let (holder, holds) = ("client \(denial.hold.user)", "holds lock \(next.lock)")
        let left = denial.hold.released - next.granted
        let lease = denial.hold.released == .max ? "had no end" : "had \(left) ns left at the second grant"
        return Counterexample(
            summary: "mutual exclusion: lock \(next.lock) was lost within its lease; the server denied its release "
                + "and granted it again",
            events: [
                .init(actor: holder, label: holds, startNanoseconds: denial.hold.granted, endNanoseconds: denial.sent),
                .init(
                    actor: holder, label: "release → not the holder", startNanoseconds: denial.sent,
                    endNanoseconds: denial.received, isOffender: true),
                .init(
                    actor: "client \(next.user)", label: holds, startNanoseconds: next.granted,
                    endNanoseconds: next.released),
            ], notes: ["  the first hold's lease \(lease)"])
    }
}
