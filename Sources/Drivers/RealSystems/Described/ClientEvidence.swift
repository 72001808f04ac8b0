import Measurement
import ByteCoding
import ProtocolKit
import Synchronization
import Verification

/// The facts that the clients of a system file see, and that a history doesn't hold.
final class ClientEvidence: Sendable {
    private static let oneOrder = "one-order-of-appends"

    /// The attempts of transactions that write, and those that have committed.
    let writers = Atomic(0)
    let committedWriters = Atomic(0)
    /// When the latest of those has committed.
    let lastCommit = Atomic<UInt64>(0)
    /// The requests of the load that have timed out, and that an adapter hasn't answered since.
    let unanswered = Atomic(0)
    let lists = LongestLists()
    private let violation = Mutex<(property: String, summary: String)?>(nil)
    private let doubt = Mutex<String?>(nil)
    private let overdueGrants = Mutex(OverdueGrants())

    /// Checks that all reads of a list begin alike. The judge sees only the last elements of each.
    func add(list: [Int64], of key: Int64) {
        if let difference = lists.add(list, of: key) { note(Self.oneOrder, difference) }
    }

    /// The same for the part of a dirty read that should have committed. No such level promises that it has.
    func add(dirtyList: [Int64], of key: Int64) {
        guard let difference = lists.add(dirtyList, of: key) else { return }
        doubt.withLock { $0 = $0 ?? difference }
    }

    /// Notes that a compare-and-set hasn't found a key which must exist.
    func noteAbsence(of name: Bytes) {
        note("keys-stay", "a compare-and-set found no key \(name), which was written before the load and never deleted")
    }

    func noteOverdueGrant(of lock: Bytes, sent: UInt64) {
        overdueGrants.withLock { $0.add(lock: lock, sent: sent, received: MonotonicClock.now()) }
    }

    /// - Parameter end: when the holder has sent its release, or its lease has ended if that was earlier.
    func noteHold(of lock: Bytes, granted: UInt64, sureUntil end: UInt64) {
        guard overdueGrants.withLock({ $0.endHold(of: lock, granted: granted, sureUntil: end) }) else { return }
        note(
            "exclusion-after-timeouts",
            "mutual exclusion: \(lock) was granted while another client held it; that answer came after its timeout")
    }

    private func note(_ property: String, _ summary: String) { violation.withLock { $0 = $0 ?? (property, summary) } }

    var findings: [JudgedProperty] {
        let basis = "the answers as the clients saw them"
        if let (property, summary) = violation.withLock({ $0 }) {
            return [
                JudgedProperty(property: property, verdict: .violated(Counterexample(summary: summary)), basis: basis)
            ]
        }
        guard let reason = doubt.withLock({ $0 }) else { return [] }
        return [JudgedProperty(property: Self.oneOrder, verdict: .unknown(reason: reason), basis: basis)]
    }

    func noteCommit() {
        committedWriters.add(1, ordering: .relaxed)
        lastCommit.store(MonotonicClock.now(), ordering: .relaxed)
    }
}
