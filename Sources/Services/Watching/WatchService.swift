import ProtocolKit
import Workload

/// Changes of keys that watchers are told about. An operation ends when the last watcher has seen its change.
package enum WatchService: Service {
    package typealias Operation = WatchedWrite
    package typealias Result = Void
    package typealias Promise = WatchPromise
    package typealias Source = WatchSource
    package typealias Judge = WatchCount

    package static let name = "watch"
    package static let kinds = ["notify"]
    package static let defaultMix = "notify"
    package static var holdsLocks: Bool { false }

    package static func kind(of operation: WatchedWrite) -> Int { 0 }
}

/// Writes to a watched key, all sent at once.
package struct WatchedWrite: Sendable {
    package let key: Int
    package let valueBytes: Int
    package var count = 1
}

/// The guarantee that watchers get.
package enum WatchPromise: String, ServicePromise {
    /// A watcher sees changes in their order, none twice, and in the end the latest. It may skip some.
    case ordered
    /// It also sees every change.
    case complete = "ordered, complete"

    package var name: String { rawValue }
}

/// A user that writes one key again and again. Users share keys, so that a watch has several events under way.
package struct WatchSource: OperationSource {
    package typealias Result = Void

    private static let usersOfKey = 4
    /// The key that no user writes.
    private static let spareKey = -1
    /// A write to a key of its own.
    package static let probe = WatchedWrite(key: -2, valueBytes: 0)

    private let key: Int
    private let sizes: SizeDistribution
    private var random: SeededGenerator

    package init(user: Int, users: Int, options: WorkloadOptions) {
        key = user % ((users + Self.usersOfKey - 1) / Self.usersOfKey)
        (sizes, random) = (options.valueSize, SeededGenerator(seed: options.seed).split(UInt64(user)))
    }

    package mutating func next() -> WatchedWrite { WatchedWrite(key: key, valueBytes: sizes.next(&random)) }

    package func followUp(
        _ note: WatchedWrite, _ completion: Completion<Void>
    ) -> (operation: WatchedWrite, delayNanoseconds: UInt64)? { nil }

    package static func prologue(options: WorkloadOptions) -> [WatchedWrite] { [] }

    /// Two bursts, which test the order however light the load was. The watches begin after the first, so the server
    /// must deliver it from its history, as after a reconnect.
    package static func epilogue(options: WorkloadOptions) -> [WatchedWrite] {
        Array(repeating: WatchedWrite(key: spareKey, valueBytes: 0, count: 8), count: 2)
    }
}

/// Counts the operations. Deliveries don't belong to operations, so the clients hand them to a ``WatchJudge``.
package struct WatchCount: HistoryJudge {
    package private(set) var count = 0

    package init(options: WorkloadOptions, promise: WatchPromise) {}

    package var heldCount: Int { 0 }

    package static func canSettle(options: WorkloadOptions, promise: WatchPromise) -> Bool { true }

    package mutating func record(
        client: Int, user: Int, note: WatchedWrite, completion: Completion<Void>, sent: UInt64, received: UInt64
    ) { count += 1 }

    package func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] { [] }
}
