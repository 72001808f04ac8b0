import ByteCoding
import Verification
import Workload

/// The interface that a system offers its clients, independent of the algorithm. It defines the operations, how a load
/// is generated from them, and how a run's history is checked.
///
/// The same service serves every runtime: the harness drives it on sockets, the simulator in virtual time.
public protocol Service: Sendable {
    /// The type of the operations that users invoke.
    associatedtype Operation: Sendable
    /// The type of the results that users receive.
    associatedtype Result: Sendable
    /// The data retained while an operation is in flight: the operation itself, or the part that source and judge need.
    associatedtype Note: Sendable = Operation
    /// The guarantee that clients get.
    associatedtype Promise: ServicePromise = ConsistencyModel
    /// Generates the load.
    associatedtype Source: OperationSource
    where Source.Operation == Operation, Source.Result == Result, Source.Note == Note
    /// Judges the history.
    associatedtype Judge: HistoryJudge where Judge.Note == Note, Judge.Result == Result, Judge.Promise == Promise

    /// The name in scenarios and rows: `key-value`, `lock`, `bank`.
    static var name: String { get }
    /// The kinds of operation, in the order of ``kind(of:)``; each gets latencies and a row of its own.
    static var kinds: [String] { get }
    /// The mix that is used when the user names none, as text for `OperationMix`.
    static var defaultMix: String { get }
    /// The load that is used when the user chooses none.
    static var loadDefaults: LoadDefaults { get }
    /// The kind of an operation, as a position in ``kinds``.
    static func kind(of operation: Operation) -> Int
    /// Returns the data to retain while an operation is in flight.
    static func note(of operation: Operation) -> Note
    /// Whether a result can be the answer to an operation. One that can't is a malformed answer, and the verdict is
    /// then at best `unknown`.
    static func fits(_ result: Result, _ note: Note) -> Bool
    /// The outcome of an answered operation, if outcomes differ in cost: `committed`, `aborted`.
    static func outcome(of result: Result) -> String?
    /// Whether the answer says that nothing was done, as when a transaction aborts. Such operations don't count as
    /// throughput, and their latencies are recorded apart.
    static func isDeclined(_ result: Result) -> Bool
    /// Whether the answer is that of an aborted transaction. It shows nothing of the state, so a final read with such an
    /// answer is sent again.
    static func isAborted(_ result: Result) -> Bool
    /// The kinds that only complete an earlier operation, as a release completes a grant. They have rows of their own,
    /// but don't add to the throughput of all kinds together.
    static var followUpKinds: [String] { get }
    /// The longest value that its nodes take, in bytes; nil if there is no limit.
    static var largestValueBytes: Int? { get }
    /// Whether the load writes values, so that `--value-size` has an effect.
    static var writesValues: Bool { get }
    /// Whether the load holds locks, so that `--hold` and `--lease` have an effect.
    static var holdsLocks: Bool { get }
    /// Its topic in reports, its reads and its own figures.
    static var profile: ServiceProfile { get }
}

extension Service {
    /// By default a kind named `get` reads, and the service has no topic or figures of its own.
    public static var profile: ServiceProfile { ServiceProfile(usualKinds: kinds) }

    /// By default values have no limit.
    public static var largestValueBytes: Int? { nil }

    /// By default every setting is taken.
    public static var writesValues: Bool { true }
    /// By default every setting is taken.
    public static var holdsLocks: Bool { true }

    /// By default every result fits.
    @inlinable
    public static func fits(_ result: Result, _ note: Note) -> Bool { true }

    /// By default all outcomes cost the same.
    @inlinable
    public static func outcome(of result: Result) -> String? { nil }

    /// By default an answered operation was done.
    @inlinable
    public static func isDeclined(_ result: Result) -> Bool { false }

    /// By default nothing aborts.
    public static func isAborted(_ result: Result) -> Bool { false }

    /// By default every operation stands alone.
    public static var followUpKinds: [String] { [] }
}

extension Service where Note == Operation {
    /// The operation itself.
    @inlinable
    public static func note(of operation: Operation) -> Note { operation }
}

/// The workload parameters common to all services.
public struct WorkloadOptions: Sendable, Hashable, Codable {
    /// Shares of the service's kinds.
    public var mix: OperationMix
    /// How keys (locks, accounts) are chosen.
    public var keys: KeyDistribution
    /// The number of keys.
    public var keyCount: Int
    /// Sizes of written values in bytes.
    public var valueSize: SizeDistribution
    /// How long a lock is held before it is released, in nanoseconds.
    public var holdNanoseconds: UInt64
    /// How long a lock lease lasts, in nanoseconds.
    public var leaseNanoseconds: UInt64
    /// The random seed for keys and values.
    public var seed: UInt64
    /// The prefix of all keys; nil if the load has the servers to itself.
    public var keyPrefix: String?
    /// The steps of transactions; nil for the usual ones.
    public var transaction: TransactionShape?
    /// A bank's last accounts, which are kept for stakes. They may lie beyond ``keyCount``.
    ///
    /// It is nil if none are needed, and empty if there is no room for them.
    package var quietAccounts: Range<Int>?
    /// The number of a bank's accounts, just before those, that some users empty again and again; nil if none do.
    package var spentAccounts: Int?

    /// Creates a load.
    public init(
        mix: OperationMix, keys: KeyDistribution = .uniform, keyCount: Int = 1_000,
        valueSize: SizeDistribution = .fixed(256), holdNanoseconds: UInt64 = 0,
        leaseNanoseconds: UInt64 = .seconds(10), seed: UInt64 = 1, keyPrefix: String? = nil
    ) {
        self.mix = mix
        self.keys = keys
        self.keyCount = keyCount
        self.valueSize = valueSize
        self.holdNanoseconds = holdNanoseconds
        self.leaseNanoseconds = leaseNanoseconds
        self.seed = seed
        self.keyPrefix = keyPrefix
    }
}

/// Generates the operations of one user, who does one thing at a time: a client with a depth of 16 has 16 users.
public protocol OperationSource: Sendable {
    /// The type of the operations that users invoke.
    associatedtype Operation: Sendable
    /// The type of the results that users receive.
    associatedtype Result: Sendable
    /// The data retained while an operation is in flight.
    associatedtype Note: Sendable = Operation

    /// The source of one of `users` users, 0 ..< `users`; every user's draws are independent of the others'.
    init(user: Int, users: Int, options: WorkloadOptions)

    /// The user's next operation.
    mutating func next() -> Operation

    /// The user's next operation and its note.
    mutating func nextNoted() -> (operation: Operation, note: Note)

    /// The operation that must come next, as a release follows a grant; nil if there is none.
    ///
    /// - Returns: the operation and how long to wait before it, in nanoseconds.
    mutating func followUp(
        _ note: Note, _ completion: Completion<Result>
    ) -> (operation: Operation, delayNanoseconds: UInt64)?

    /// The operations that delete everything a prefixed load may have written, prologue included; nil if it leaves no
    /// data.
    static func removals(options: WorkloadOptions) -> Removals<Operation>?

    /// Whether this user still knows everything that it may have written.
    var knowsWrites: Bool { get }

    /// Like ``removals(options:)``, but only for the prologue and these users, which all know their writes.
    static func removals(after users: [Self]) -> Removals<Operation>?

    /// The set-up operations, run once and in order before a run, such as opening accounts or loading values.
    static func prologue(options: WorkloadOptions) -> [Operation]

    /// The reads to perform while the load is paused, before the judge settles
    /// (``HistoryJudge/settle(budgetNanoseconds:)``).
    static func pins(options: WorkloadOptions) -> [Operation]

    /// The operations that the judge needs after a run, such as reads of the final state. They run once, in order.
    static func epilogue(options: WorkloadOptions) -> [Operation]

    /// The reads of what only this user knows to have written. They run after the load.
    var finalReads: [Operation] { get }
}

extension OperationSource where Note == Operation {
    /// Returns the next operation, which is also its own note.
    @inlinable
    public mutating func nextNoted() -> (operation: Operation, note: Note) {
        let operation = next()
        return (operation, operation)
    }
}

extension OperationSource {
    /// By default the epilogue reads everything that the judge needs.
    public var finalReads: [Operation] { [] }

    /// The final reads of the first 16 users that have some. They run one at a time, so there mustn't be many.
    package static func finalReads(of users: some Sequence<Self>) -> [Operation] {
        users.map { $0.finalReads }.filter { !$0.isEmpty }.prefix(16).flatMap { $0 }
    }

    /// By default the load leaves nothing that could be removed.
    public static func removals(options: WorkloadOptions) -> Removals<Operation>? { nil }

    /// By default a user doesn't keep track of its writes.
    public var knowsWrites: Bool { false }

    /// By default there is no shorter list.
    public static func removals(after users: [Self]) -> Removals<Operation>? { nil }

    /// By default the judge needs no reads to settle.
    public static func pins(options: WorkloadOptions) -> [Operation] { [] }
}

/// Records a run's history and judges it. Operations are kept in at most 48 bytes each.
///
/// A long run is checked incrementally if the promise allows it. The load pauses periodically, the source's
/// ``OperationSource/pins(options:)`` are read, and the judge settles. The verdict still covers every operation.
public protocol HistoryJudge: Sendable {
    /// The data retained while an operation was in flight.
    associatedtype Note: Sendable
    /// The type of the results that users receive.
    associatedtype Result: Sendable
    /// The guarantee that the history is checked against.
    associatedtype Promise: ServicePromise = ConsistencyModel

    /// A judge of a run with this load on a system that promises `promise`.
    init(options: WorkloadOptions, promise: Promise)

    /// Records a finished operation. The times are monotonic nanoseconds; without a response, `received` is when the
    /// client gave up.
    ///
    /// Each user's operations come in their order. Those of users on different generators come in any order.
    mutating func record(
        client: Int, user: Int, note: Note, completion: Completion<Result>, sent: UInt64, received: UInt64)

    /// Number of operations recorded.
    var count: Int { get }

    /// Number of records held in memory. It falls when the judge settles.
    var heldCount: Int { get }

    /// Whether the history of such a load can be judged in pieces.
    static func canSettle(options: WorkloadOptions, promise: Promise) -> Bool

    /// Checks the records in memory and discards those that can't affect later operations.
    ///
    /// Called only while no operation is in flight. Earlier operations without a response were recorded as
    /// indeterminate. If a check exceeds the budget, the judge keeps the records that it needs for that check.
    mutating func settle(budgetNanoseconds: UInt64)

    /// The verdict on everything recorded, settled or not.
    ///
    /// - Parameter budgetNanoseconds: about how long judging may take; past it the verdict is `unknown`.
    func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty]

    /// The consistency that clients observed, regardless of the promise; nil for services without consistency models.
    ///
    /// - Parameters:
    ///   - verdicts: the result of ``verdicts(budgetNanoseconds:)``.
    ///   - budgetNanoseconds: about how long judging may take.
    func consistency(knowing verdicts: [JudgedProperty], budgetNanoseconds: UInt64) -> ConsistencyEvidence?

    /// Metrics derived from the history, under their names in result records.
    var figures: [(name: String, value: Double)] { get }

    /// Whether operations can be packed, so that several hosts can make the load.
    static var canPack: Bool { get }

    /// Writes what a judge on another host needs of a finished operation, without its times.
    ///
    /// - Returns: the operation's key, if ``isLocalToKeys(options:promise:)``.
    static func pack(
        _ note: Note, _ completion: Completion<Result>, options: WorkloadOptions, into writer: inout ByteWriter
    ) -> UInt32

    /// Records a packed operation. Its times have been moved apart by the uncertainty of its host's clock.
    mutating func record(
        client: Int, user: Int, packed: inout ByteReader, sent: UInt64, received: UInt64) throws(WireError)

    /// The violations in one host's operations that no operations of other hosts could explain. Its own clock orders
    /// them more exactly than the joined history does.
    func violationsOfPart(budgetNanoseconds: UInt64) -> [JudgedProperty]

    /// Whether a history keeps the promise exactly if the operations on each key do, so that keys can be judged apart.
    static func isLocalToKeys(options: WorkloadOptions, promise: Promise) -> Bool
}

extension HistoryJudge {
    /// By default all records stay in memory.
    public var heldCount: Int { count }

    /// By default the whole history is needed to judge it.
    public static func canSettle(options: WorkloadOptions, promise: Promise) -> Bool { false }

    /// By default the judge keeps everything.
    public mutating func settle(budgetNanoseconds: UInt64) {}

    /// By default the load stays on one host.
    public static var canPack: Bool { false }

    /// By default nothing is written.
    public static func pack(
        _ note: Note, _ completion: Completion<Result>, options: WorkloadOptions, into writer: inout ByteWriter
    ) -> UInt32 { 0 }

    /// By default nothing can be read.
    public mutating func record(
        client: Int, user: Int, packed: inout ByteReader, sent: UInt64, received: UInt64
    ) throws(WireError) { throw .invalid(what: "packed operation") }

    /// By default only the joined history is judged.
    public func violationsOfPart(budgetNanoseconds: UInt64) -> [JudgedProperty] { [] }

    /// By default one judge needs all keys.
    public static func isLocalToKeys(options: WorkloadOptions, promise: Promise) -> Bool { false }

    /// By default the history gives no figures of its own.
    public var figures: [(name: String, value: Double)] { [] }

    /// By default the service has no models of consistency.
    public func consistency(knowing verdicts: [JudgedProperty], budgetNanoseconds: UInt64) -> ConsistencyEvidence? {
        nil
    }
}

/// A property and whether it held.
public struct JudgedProperty: Sendable, Hashable, Codable {
    /// The property's name: `linearizable`, `mutual-exclusion`, `atomic` ...
    public var property: String
    /// Whether it held.
    public var verdict: Verdict
    /// A description of the checked data: `1,204,331 operations on 1,000 keys`.
    public var basis: String
    /// Creates a property.
    public init(property: String, verdict: Verdict, basis: String) {
        self.property = property
        self.verdict = verdict
        self.basis = basis
    }
}
