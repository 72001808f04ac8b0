import ByteCoding
import KeyValue
import ProtocolKit
import Replication
import Verification
import Workload

/// Records a key-value history and checks sequential consistency using the reported order of writes.
///
/// It stores 48 bytes per operation, and also checks linearizability if the system promises it.
public struct OrderedKeyValueJudge: HistoryJudge {
    /// The data kept about an operation.
    public typealias Note = KeyValueNote
    public typealias Result = OrderedAnswer

    /// The history, each user on its own connection being a process.
    private var judge: KeyValueJudge
    /// The zxid of each operation, or zero if it has none.
    private var positions = RunList<UInt64>()
    private var leftOut = 0
    private let promise: ConsistencyModel

    public init(options: WorkloadOptions, promise: ConsistencyModel) {
        self.promise = promise
        judge = KeyValueJudge(options: options, promise: .sequential)
    }

    /// The number of recorded operations.
    public var count: Int { judge.count }

    public mutating func record(
        client: Int, user: Int, note: KeyValueNote, completion: Completion<OrderedAnswer>, sent: UInt64,
        received: UInt64
    ) {
        judge.record(
            client: client, user: user, note: note, completion: completion.unordered, sent: sent, received: received)
        self.note(position: Self.position(completion))
    }

    private static func position(_ completion: Completion<OrderedAnswer>) -> UInt64 {
        if case .answered(let answer) = completion { answer.zxid.rawValue } else { 0 }
    }

    private mutating func note(position: UInt64) {
        if judge.count > positions.count { positions.append(position) } else { leftOut += 1 }
    }

    public static var canPack: Bool { true }

    /// Writes the operation and its zxid.
    public static func pack(
        _ note: KeyValueNote, _ completion: Completion<OrderedAnswer>, options: WorkloadOptions,
        into writer: inout ByteWriter
    ) -> UInt32 {
        writer.write(position(completion))
        return KeyValueJudge.pack(note, completion.unordered, options: options, into: &writer)
    }

    public mutating func record(client: Int, user: Int, packed: inout ByteReader, sent: UInt64, received: UInt64)
        throws(WireError)
    {
        let position = try packed.read(UInt64.self)
        try judge.record(client: client, user: user, packed: &packed, sent: sent, received: received)
        note(position: position)
    }

    /// Checks the guarantees of sessions, which need no search.
    public func violationsOfPart(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        judge.violationsOfPart(promise == .linearizable ? promise : .session, budgetNanoseconds: budgetNanoseconds).map
        {
            JudgedProperty(property: promise.rawValue, verdict: $0.verdict, basis: $0.basis)
        }
    }

    /// Checks the history against the promised consistency model.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let basis = "\(count) operations"
        var verdicts: [JudgedProperty] = []
        if promise == .linearizable {
            let budget = LinearizabilityChecker.Budget(time: .nanoseconds(Int64(clamping: budgetNanoseconds)))
            verdicts.append(
                JudgedProperty(
                    property: promise.rawValue,
                    verdict: incomplete ?? LinearizabilityChecker.check(history: judge.history, budget: budget),
                    basis: basis))
        }
        let order =
            incomplete
            ?? OrderWitness.check(history: judge.history, positions: positions.all) { "\(Zxid($0))" }
        verdicts.append(
            JudgedProperty(
                property: ConsistencyModel.sequential.rawValue, verdict: order,
                basis: "\(basis) in the recorded order of writes"))
        return verdicts
    }

    /// The models that the history satisfies and the staleness of its reads, or nil if it is incomplete.
    public func consistency(knowing verdicts: [JudgedProperty], budgetNanoseconds: UInt64) -> ConsistencyEvidence? {
        guard leftOut == 0 else { return nil }
        return judge.consistency(knowing: verdicts, budgetNanoseconds: budgetNanoseconds)
    }

    private var incomplete: Verdict? {
        leftOut == 0
            ? nil : .unknown(reason: "\(leftOut) operations on keys that the load doesn't name, or of too many users")
    }
}

extension OrderedKeyValueJudge: UserNamingJudge {
    package func user(numbered number: Int) -> Int? { judge.user(numbered: number) }
}

extension OrderedKeyValueJudge: ListingJudge {
    package var events: [Counterexample.Event] { judge.events }
}
