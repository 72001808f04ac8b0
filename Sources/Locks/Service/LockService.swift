import ProtocolKit

/// Locks with leases, fencing tokens and a fenced resource.
public enum LockService: Service {
    public typealias Operation = LockOperation
    public typealias Result = LockResult
    public typealias Promise = LockPromise
    public typealias Source = LockSource
    public typealias Judge = LockJudge

    public static let name = "lock"
    /// Most services have the first three.
    public static let kinds = ["acquire", "release", "fenced-write", "try-acquire", "acquire-shared", "renew"]
    /// Every grant is released; every second hold writes once.
    public static let defaultMix = "acquire=2,release=2,fenced-write=1"

    /// The position in ``kinds``.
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
