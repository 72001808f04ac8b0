import ByteCoding
import KeyValue
import ProtocolKit
import Verification
import Workload

/// The key-value service, with a judge that also counts the reads that returned the latest value.
public enum TableService: Service {
    public typealias Operation = KeyValueCommand
    public typealias Result = KeyValueResponse
    /// The data retained while an operation is in flight.
    public typealias Note = KeyValueNote
    public typealias Source = TableSource
    public typealias Judge = TableJudge

    /// `key-value`.
    public static var name: String { KeyValueService.name }
    /// The kinds of the key-value service.
    public static var kinds: [String] { KeyValueService.kinds }
    /// Half reads, half writes.
    public static var defaultMix: String { KeyValueService.defaultMix }
    public static var holdsLocks: Bool { false }
    /// The longest value that a member takes.
    public static var largestValueBytes: Int? { KeyValueService.largestValueBytes }
    /// Returns the data to retain while an operation is in flight.
    public static func note(of operation: KeyValueCommand) -> KeyValueNote { KeyValueNote(operation) }
    public static func kind(of operation: KeyValueCommand) -> Int { KeyValueService.kind(of: operation) }

    public static func fits(_ response: KeyValueResponse, _ note: KeyValueNote) -> Bool {
        KeyValueService.fits(response, note)
    }
}

/// A `KeyValueJudge` with the share of right answers as a figure.
public struct TableJudge: HistoryJudge {
    private var judge: KeyValueJudge

    public init(options: WorkloadOptions, promise: ConsistencyModel) {
        judge = KeyValueJudge(options: options, promise: promise)
    }

    public var count: Int { judge.count }

    public mutating func record(
        client: Int, user: Int, note: KeyValueNote, completion: Completion<KeyValueResponse>, sent: UInt64,
        received: UInt64
    ) {
        judge.record(client: client, user: user, note: note, completion: completion, sent: sent, received: received)
    }

    /// Whether the history keeps the promise.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        judge.verdicts(budgetNanoseconds: budgetNanoseconds)
    }

    /// The models that the history satisfies, and the staleness of its reads.
    public func consistency(knowing verdicts: [JudgedProperty], budgetNanoseconds: UInt64) -> ConsistencyEvidence? {
        judge.consistency(knowing: verdicts, budgetNanoseconds: budgetNanoseconds)
    }

    /// The share of all reads that were answered, and missed no write that had been acknowledged before they began.
    public var figures: [(name: String, value: Double)] {
        let history = judge.history
        let reads = history.count { $0.kind == .get }
        guard reads > 0 else { return [] }
        let report = Staleness.measure(history)
        return [("right_answers_share", Double(report.reads - report.staleReads) / Double(reads))]
    }
}

extension TableJudge: UserNamingJudge {
    package func user(numbered number: Int) -> Int? { judge.user(numbered: number) }
}
