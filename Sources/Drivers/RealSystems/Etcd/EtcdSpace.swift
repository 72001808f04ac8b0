import LoopbackRuntime
import Synchronization

/// The database's size and quota, as a member of etcd reports them. A missing figure is never guessed.
struct EtcdSpace: Equatable {
    var sizeBytes: Int?
    /// `.max` if the quota is switched off.
    var quotaBytes: Int?
    var isFull = false
    /// Whether the size comes from `Status`, which is cheap enough to ask during a load.
    var isInStatus = false

    var freeBytes: Int? { sizeBytes.flatMap { size in quotaBytes.map { max(0, $0 - size) } } }

    init() {}

    /// Reads a `StatusResponse`. Its `dbSizeQuota` is new in 3.6, whose first releases send 0 for the default.
    init(status: ProtobufMessage) {
        sizeBytes = status.number(3) == 0 ? nil : Int(clamping: status.number(3))
        quotaBytes = Self.quota(Int(truncatingIfNeeded: status.number(12)))
        isInStatus = sizeBytes != nil
        isFull = status.list(8).contains { $0.text.contains("NOSPACE") }
    }

    /// Takes what is still unknown from the page `/metrics`.
    mutating func take(metrics page: String) {
        take(EtcdMetrics(page: page))
    }

    mutating func take(_ metrics: EtcdMetrics) {
        func value(_ name: String) -> Int? { metrics[name].flatMap { Int(exactly: $0) } }
        sizeBytes = sizeBytes ?? value("etcd_mvcc_db_total_size_in_bytes").flatMap { $0 > 0 ? $0 : nil }
        quotaBytes = quotaBytes ?? value("etcd_server_quota_backend_bytes").flatMap(Self.quota)
    }

    private static func quota(_ setting: Int) -> Int? { setting == 0 ? nil : setting < 0 ? .max : setting }
}

/// The bytes that loads may still add to a cluster's history.
///
/// All trials of a process share one for each running cluster, since trials in turns are there at the same time, and the
/// history of an earlier trial stays.
final class EtcdAllowance: Sendable {
    private static let shared = Mutex<[SocketAddress: EtcdAllowance]>([:])

    private let spent = Atomic(0)
    private let limit = Atomic(Int.max)

    static func of(clusterAt address: SocketAddress) -> EtcdAllowance {
        shared.withLock { all in
            let allowance = all[address] ?? EtcdAllowance()
            all[address] = allowance
            return allowance
        }
    }

    var isUsedUp: Bool { spent.load(ordering: .relaxed) > limit.load(ordering: .relaxed) }

    /// Counts bytes, and returns whether they are allowed.
    func spend(_ bytes: Int) -> Bool { spent.add(bytes, ordering: .relaxed).newValue <= limit.load(ordering: .relaxed) }

    /// Allows bytes from now on, and at most a total since the process began.
    func allow(_ bytes: Int, inAll total: Int) {
        limit.store(min(total, spent.load(ordering: .relaxed) + min(bytes, 1 << 60)), ordering: .relaxed)
    }
}
