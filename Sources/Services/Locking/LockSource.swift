import ProtocolKit
import Workload

/// A user that takes locks one after the other: acquire, hold, write to the guarded resource if the mix says so,
/// release.
///
/// The write comes at the end of the hold. So a hold that outlasts its lease shows whether the resource refuses stale
/// tokens. Renewals come in the middle of a hold.
public struct LockSource: OperationSource {
    /// How a user takes a lock.
    private enum Taking { case waiting, sharing, trying }

    private let owner: UInt32
    private var firstLock: UInt32
    private let holdNanoseconds: UInt64
    private let leaseMilliseconds: UInt32
    private var takings: [(taking: Taking, weight: Double)]
    private var writeShare: Double
    private var renewalShare: Double
    private var keys: KeySampler
    private var random: SeededGenerator

    /// The source of one user.
    ///
    /// - Precondition: the key distribution is valid, which the plan has checked.
    public init(user: Int, users: Int, options: WorkloadOptions) {
        do {
            keys = try KeySampler(options.keys, keyCount: options.keyCount, clientIndex: user, clientCount: users)
        } catch {
            preconditionFailure("locks can't be chosen: \(error)")
        }
        owner = UInt32(user)
        firstLock = options.keyPrefix.map(Self.firstLock(named:)) ?? 0
        holdNanoseconds = options.holdNanoseconds
        leaseMilliseconds = UInt32(
            min(max(1, options.leaseNanoseconds / 1_000_000), UInt64(LockService.longestLeaseMilliseconds)))
        random = SeededGenerator(seed: options.seed).split(UInt64(user))
        func weight(_ kind: String) -> Double {
            options.mix.shares.first { $0.kind == kind }.map { Double($0.weight) } ?? 0
        }
        takings = [(.waiting, "acquire"), (.sharing, "acquire-shared"), (.trying, "try-acquire")]
            .map { (taking: $0, weight: weight($1)) }.filter { $0.weight > 0 }
        let all = takings.reduce(0) { $0 + $1.weight }
        writeShare = min(1, weight("fenced-write") / max(1, all))
        renewalShare = min(1, weight("renew") / max(1, all))
    }

    /// The first lock of a load whose keys have a prefix. Locks have numbers only, so the load gets a range of its own.
    private static func firstLock(named prefix: String) -> UInt32 {
        // FNV-1a; the largest number of keys stays below 2²⁷.
        let digest = prefix.utf8.reduce(UInt32(2_166_136_261)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return digest % (.max - 1 << 27)
    }

    /// The next lock's acquisition.
    public mutating func next() -> LockOperation {
        let lock = firstLock + UInt32(keys.next(&random))
        switch drawnTaking() {
        case .waiting: return .acquire(lock: lock, owner: owner, leaseMilliseconds: leaseMilliseconds)
        case .sharing: return .acquireShared(lock: lock, owner: owner, leaseMilliseconds: leaseMilliseconds)
        case .trying: return .tryAcquire(lock: lock, owner: owner, leaseMilliseconds: leaseMilliseconds)
        }
    }

    private mutating func drawnTaking() -> Taking {
        // Without a choice no random number is drawn.
        guard takings.count > 1 else { return takings.first?.taking ?? .waiting }
        var place = random.unitInterval() * takings.reduce(0) { $0 + $1.weight }
        for (taking, weight) in takings {
            place -= weight
            if place < 0 { return taking }
        }
        return takings[takings.count - 1].taking
    }

    /// Returns the follow-up: a renewal, write or release after a grant, or a release after a write.
    public mutating func followUp(
        _ operation: LockOperation, _ completion: Completion<LockResult>
    ) -> (operation: LockOperation, delayNanoseconds: UInt64)? {
        switch operation {
        case .acquire(let lock, _, _), .acquireShared(let lock, _, _), .tryAcquire(let lock, _, _):
            guard case .answered(.granted(let grant)) = completion else { return nil }
            guard renewalShare > 0, random.chance(renewalShare) else {
                return (ending(lock, grant.token), holdNanoseconds)
            }
            return (
                .renew(lock: lock, owner: owner, token: grant.token, leaseMilliseconds: leaseMilliseconds),
                holdNanoseconds / 2
            )
        case .renew(let lock, _, let token, _):
            // A user that may have lost the lock stops at once.
            guard case .answered(.renewed(true)) = completion else {
                return (.release(lock: lock, owner: owner, token: token), 0)
            }
            return (ending(lock, token), holdNanoseconds - holdNanoseconds / 2)
        case .fencedWrite(let lock, _, let token): return (.release(lock: lock, owner: owner, token: token), 0)
        case .release: return nil
        }
    }

    /// The end of a hold: a write, after which the lock is released, or the release alone.
    private mutating func ending(_ lock: UInt32, _ token: UInt64) -> LockOperation {
        random.chance(writeShare)
            ? .fencedWrite(lock: lock, owner: owner, token: token) : .release(lock: lock, owner: owner, token: token)
    }

    /// Empty, because locks are created on demand.
    public static func prologue(options: WorkloadOptions) -> [LockOperation] { [] }

    /// Empty, because the grants are enough to check the history.
    public static func epilogue(options: WorkloadOptions) -> [LockOperation] { [] }
}

extension LockSource: LockStakingSource {
    /// The first of the 65,536 locks that are staked on faults.
    static func firstStakedLock(of options: WorkloadOptions) -> UInt32 {
        (options.keyPrefix.map(firstLock(named:)) ?? 0) &+ UInt32(clamping: max(options.keyCount, 1_000_000))
    }

    package static func isStaked(_ lock: UInt32, options: WorkloadOptions) -> Bool {
        lock &- firstStakedLock(of: options) <= UInt16.max
    }

    package init(stakedLock number: UInt16, user: Int, options: WorkloadOptions) {
        self.init(loadLock: 0, user: user, options: options)
        firstLock = Self.firstStakedLock(of: options) &+ UInt32(number)
    }

    package static func marker(ofStakedLock number: UInt16, options: WorkloadOptions) -> String {
        String(firstStakedLock(of: options) &+ UInt32(number))
    }

    package init(loadLock position: Int, user: Int, options: WorkloadOptions) {
        var single = options
        single.keys = .uniform
        single.keyCount = 1
        self.init(user: user, users: user + 1, options: single)
        firstLock += UInt32(position)
        takings = [(.waiting, 1)]
        writeShare = 0
        renewalShare = 0
    }

    package static func outlastsConnections(_ promise: any ServicePromise) -> Bool {
        (promise as? LockPromise)?.exclusion != .whileConnected
    }

    package static func endsWithLease(_ promise: any ServicePromise) -> Bool {
        guard let promise = promise as? LockPromise else { return false }
        return promise.exclusion == .withinLeases && !promise.isKeptAlive
    }
}
