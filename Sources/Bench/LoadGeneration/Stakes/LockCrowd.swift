import ProtocolKit
import Records

/// Many locks that are taken before the last token of a load, and released after it.
///
/// A server may write a snapshot after so many changes, and keep only the tokens of held locks. Under a load, a new
/// grant soon follows each snapshot. These releases are changes without a grant.
final class LockCrowd {
    private static let requestsAtOnce = 16

    private let requests: StakedLock.Requests
    /// The locks that a further gathering can use again, each with its user.
    private var free: [(lock: UInt16, user: Int)] = []
    private var held: [(lock: UInt16, user: Int, release: StakedLock.Release)] = []
    /// How many more locks it may begin to use. A failure may show the server's capacity, and ends that.
    private var unused = 10_000
    private var wanted = 0
    private var underWay = 0
    /// The grants and releases so far.
    private(set) var operations = 0

    init(_ requests: StakedLock.Requests) { self.requests = requests }

    var isBusy: Bool { underWay > 0 }

    func gather(_ count: Int, at now: UInt64, until end: UInt64) {
        wanted = count
        for client in 0..<Self.requestsAtOnce { take(by: client, at: now, until: end) }
    }

    func disperse() {
        wanted = 0
        for _ in 0..<Self.requestsAtOnce { releaseAll() }
    }

    private func take(by client: Int, at now: UInt64, until end: UInt64) {
        guard wanted > 0, now < end, let (lock, user) = free.popLast() ?? newLock() else { return }
        wanted -= 1
        underWay += 1
        requests.acquire(lock, user, client) { [self] release, now in
            underWay -= 1
            guard let release else { return makeRoom() }
            operations += 1
            held.append((lock, user, release))
            take(by: client, at: now, until: end)
        }
    }

    private func newLock() -> (lock: UInt16, user: Int)? {
        guard unused > 0 else { return nil }
        unused -= 1
        return (requests.newLock(), PlannedTrial.firstCrowdUser + unused)
    }

    /// A server that is full must still grant the last token.
    private func makeRoom() {
        (wanted, unused) = (0, 0)
        guard let release = held.popLast()?.release else { return }
        underWay += 1
        release { [self] _ in underWay -= 1 }
    }

    private func releaseAll() {
        guard let (lock, user, release) = held.popLast() else { return }
        underWay += 1
        release { [self] _ in
            underWay -= 1
            operations += 1
            if !requests.hasFailedRelease(lock) { free.append((lock, user)) }
            releaseAll()
        }
    }
}
