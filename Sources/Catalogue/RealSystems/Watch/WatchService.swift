import ByteCoding
import ProtocolKit
import Workload

/// Changes of keys that watchers are told about. An operation ends when the last watcher has seen its change.
enum WatchService: Service {
    typealias Operation = WatchedWrite
    typealias Result = WatchReport
    typealias Promise = WatchPromise
    typealias Source = WatchSource
    typealias Judge = WatchJudge

    static let name = "watch"
    static let kinds = ["notify"]
    static let defaultMix = "notify"
    static var holdsLocks: Bool { false }

    static func kind(of operation: WatchedWrite) -> Int { 0 }
}

/// A write to a user's own key.
struct WatchedWrite: Sendable {
    let key: Int
    /// The number of the write, from 1.
    let sequence: UInt64
    let valueBytes: Int

    /// The value, which begins with the write's number.
    var value: Bytes {
        Bytes(
            withUnsafeBytes(of: sequence.bigEndian) { Array($0) } + repeatElement(0x2E, count: max(0, valueBytes - 8)))
    }

    /// The number of the write that a value is from; 0 if it is from none.
    static func sequence(of value: Bytes) -> UInt64 {
        value.count < 8 ? 0 : (0..<8).reduce(0) { $0 << 8 | UInt64(value[$1]) }
    }
}

/// What has happened to a key since the last report about it.
struct WatchReport: Sendable {
    /// A state of the key: the server's revision, and the write whose value it has.
    struct Change: Sendable, Equatable {
        let revision: UInt64
        let sequence: UInt64
    }

    struct Delivery: Sendable {
        let watcher: Int
        let change: Change
        /// Whether the watcher has read it when it began or began again, and wasn't told.
        let isFirst: Bool
    }

    var acknowledged: [Change] = []
    var deliveries: [Delivery] = []
}

/// What watchers are promised.
enum WatchPromise: String, ServicePromise {
    /// A watcher sees changes in their order, and none twice. It may skip some.
    case ordered
    /// It also sees every change.
    case complete = "ordered, complete"

    var name: String { rawValue }
}

/// A user that writes its own key again and again.
struct WatchSource: OperationSource {
    typealias Result = WatchReport

    private let key: Int
    private let sizes: SizeDistribution
    private var random: SeededGenerator
    private var sequence: UInt64 = 0

    init(user: Int, users: Int, options: WorkloadOptions) {
        (key, sizes, random) = (user, options.valueSize, SeededGenerator(seed: options.seed).split(UInt64(user)))
    }

    mutating func next() -> WatchedWrite {
        sequence += 1
        return WatchedWrite(key: key, sequence: sequence, valueBytes: sizes.next(&random))
    }

    func followUp(
        _ note: WatchedWrite, _ completion: Completion<WatchReport>
    ) -> (operation: WatchedWrite, delayNanoseconds: UInt64)? { nil }

    static func prologue(options: WorkloadOptions) -> [WatchedWrite] { [] }

    static func epilogue(options: WorkloadOptions) -> [WatchedWrite] { [] }
}
