import ProtocolKit
import Records

/// Many locks that are taken before the last token of a load, and released after it.
///
/// A server may write a snapshot after so many changes, and keep only the tokens of held locks. Under a load, a new
/// grant soon follows each snapshot. These releases are changes without a grant.
final class LockCrowd {
    private static let mostLocks = 10_000
    private static let requestsAtOnce = 16

    private let requests: StakedLock.Requests
    private var held: [StakedLock.Release] = []
    private var asked = 0
    private var underWay = 0
    /// It becomes 0 at a failure, which may show the server's capacity.
    private var wanted = 0

    init(_ requests: StakedLock.Requests) { self.requests = requests }

    var isBusy: Bool { underWay > 0 }

    func gather(_ count: Int, at now: UInt64, until end: UInt64) {
        wanted = min(count, Self.mostLocks)
        for client in 0..<Self.requestsAtOnce { take(by: client, at: now, until: end) }
    }

    func disperse() {
        wanted = 0
        for _ in 0..<Self.requestsAtOnce { releaseAll() }
    }

    private func take(by client: Int, at now: UInt64, until end: UInt64) {
        guard asked < wanted, now < end else { return makeRoom() }
        asked += 1
        underWay += 1
        requests.acquire(requests.newLock(), PlannedTrial.firstCrowdUser + asked, client) { [self] release, now in
            underWay -= 1
            if let release { held.append(release) } else { wanted = 0 }
            take(by: client, at: now, until: end)
        }
    }

    /// A server that is full must still grant the last token.
    private func makeRoom() {
        if wanted == 0 { releaseOne {} }
    }

    private func releaseAll() { releaseOne { [self] in releaseAll() } }

    private func releaseOne(then goOn: @escaping () -> Void) {
        guard let release = held.popLast() else { return }
        underWay += 1
        release { [self] _ in
            underWay -= 1
            goOn()
        }
    }
}
