import ProtocolKit

/// Locks with leases, fencing tokens and a fenced resource.
public enum LockService: Service {
    public typealias Operation = LockOperation
    public typealias Result = LockResult
    /// Exclusion, order and fencing.
    public typealias Promise = LockPromise
    public typealias Source = LockSource
    public typealias Judge = LockJudge

    /// `lock`.
    public static let name = "lock"
    /// It writes no values.
    public static var writesValues: Bool { false }
    /// The kinds of operation. Most services support the first three.
    public static let kinds = ["acquire", "release", "fenced-write", "try-acquire", "acquire-shared", "renew"]
    /// The throughput counts grants.
    public static var profile: ServiceProfile { ServiceProfile(work: "grants") }
    /// Every grant is released; every second hold writes once.
    public static let defaultMix = "acquire=2,release=2,fenced-write=1"

    public static func fits(_ result: LockResult, _ operation: LockOperation) -> Bool {
        switch (operation, result) {
        case (.acquire, .granted), (.acquireShared, .granted), (.tryAcquire, .granted): true
        case (.acquire, .withdrawn), (.acquireShared, .withdrawn), (.tryAcquire, .withdrawn): true
        case (.release, .released), (.fencedWrite, .written), (.renew, .renewed): true
        default: false
        }
    }

    public static func kind(of operation: LockOperation) -> Int {
        switch operation {
        case .acquire: 0
        case .release: 1
        case .fencedWrite: 2
        case .tryAcquire: 3
        case .acquireShared: 4
        case .renew: 5
        }
    }
}
