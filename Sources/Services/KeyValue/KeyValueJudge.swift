import ProtocolKit
import ByteCoding
import Verification
import Workload

/// Records a key-value history in 40 bytes per operation and checks it against the system's promise.
///
/// A session is one user on one client's connections: users do one thing at a time, so a session is in order.
public struct KeyValueJudge: HistoryJudge {
    /// The data retained while an operation was in flight.
    public typealias Note = KeyValueNote
    public typealias Result = KeyValueResponse

    private var operations = RunList<KeyValueOperation>()
    /// The state of the pieces already checked, if the history is judged in pieces.
    private var pieces = LinearizabilityPieces()
    private var countLetGo = 0
    /// A contiguous copy of the operations in memory.
    public var history: [KeyValueOperation] { operations.all }
    private var unnamedKeys = 0
    private var sessions: [Session: UInt16] = [:]
    private var sessionsLeftOut = 0
    private var hasFoundValue = false
    /// For each user their latest session: looked up for every operation.
    private var latest: ContiguousArray<(client: Int32, number: UInt16)> = []

    private struct Session: Hashable {
        var client: Int
        var user: Int
    }

    /// The model that the history is checked against.
    public let promise: ConsistencyModel

    private let sizes: SizeDistribution

    public init(options: WorkloadOptions, promise: ConsistencyModel = .linearizable) {
        self.promise = promise
        sizes = options.valueSize
    }

    /// Bytes of every piece that the load appends; nil if they differ.
    private static func pieceBytes(_ sizes: SizeDistribution) -> Int64? {
        guard case .fixed(let size) = sizes else { return nil }
        return Int64(max(size, KeyValueNaming.identityBytes))
    }

    public var count: Int { operations.count + countLetGo }

    /// Number of operations held.
    public var heldCount: Int { operations.count }

    public mutating func record(
        client: Int, user: Int, note: KeyValueNote, completion: Completion<KeyValueResponse>, sent: UInt64,
        received: UInt64
    ) {
        record(
            client: client, user: user, note, Self.outcome(note.kind, completion),
            result: note.kind == .put ? 0 : Self.result(note, completion, sizes), sent: sent, received: received)
    }

    @inline(__always)
    mutating func record(
        client: Int, user: Int, _ note: KeyValueNote, _ outcome: KeyValueOperation.Outcome, result: UInt64,
        sent: UInt64, received: UInt64
    ) {
        guard let key = note.key else {
            unnamedKeys += 1
            return
        }
        guard let session = session(client, user) else {
            sessionsLeftOut += 1
            return
        }
        if note.kind == .get, outcome == .ok, result != ValueIdentity.absent { hasFoundValue = true }
        operations.append(
            KeyValueOperation(
                note.kind, key: key, client: session, argument: note.argument, result: result, outcome: outcome,
                invokedNanoseconds: sent, returnedNanoseconds: received))
    }

    /// The client of each session. An operation in the history has its session in place of its client.
    var clientsOfSessions: [UInt16: Int] { Dictionary(uniqueKeysWithValues: sessions.map { ($1, $0.client) }) }

    /// The number of a session, from 0 in order of appearance; `nil` when there are too many to be told apart.
    @inline(__always)
    private mutating func session(_ client: Int, _ user: Int) -> UInt16? {
        if user < latest.count, latest[user].client == client { return latest[user].number }
        return otherSession(client, user)
    }

    @inline(never)
    private mutating func otherSession(_ client: Int, _ user: Int) -> UInt16? {
        let session = Session(client: client, user: user)
        guard let number = sessions[session] ?? UInt16(exactly: sessions.count) else {
            return promise == .linearizable ? .max : nil
        }
        sessions[session] = number
        guard user < 1 << 16 else { return number }
        while latest.count <= user { latest.append((-1, 0)) }
        latest[user] = (Int32(truncatingIfNeeded: client), number)
        return number
    }

    static func outcome(
        _ kind: KeyValueOperation.Kind, _ completion: Completion<KeyValueResponse>
    ) -> KeyValueOperation.Outcome {
        switch completion {
        case .answered(.integer(0)) where kind == .compareAndSet: .mismatch
        case .answered: .ok
        case .failed: .failed
        case .indeterminate: .indeterminate
        }
    }

    /// A stand-in for any count of deleted keys that a correct server can't return.
    private static let impossibleCount: UInt64 = 2

    static func result(
        _ note: KeyValueNote, _ completion: Completion<KeyValueResponse>, _ sizes: SizeDistribution
    ) -> UInt64 {
        if note.kind == .compareAndSet { return note.expected }
        guard case .answered(let response) = completion, let key = note.key else { return 0 }
        switch (note.kind, response) {
        case (.get, .value(let value)):
            return KeyValueNaming.identity(of: value, isCounter: KeyValueNaming.isCounter(key), sizes: sizes)
        case (.get, .absent): return ValueIdentity.absent
        case (.delete, .integer(let count)): return count == 0 || count == 1 ? UInt64(count) : Self.impossibleCount
        case (.increment, .integer(let number)): return KeyValueNaming.identity(ofInteger: number)
        case (.append, .integer(let bytes)):
            // No append leaves a list of no pieces, so that stands for every impossible length.
            guard bytes >= KeyValueNaming.identityBytes else { return 0 }
            guard let pieceBytes = pieceBytes(sizes) else { return KeyValueOperation.unreported }
            return bytes % pieceBytes == 0 ? UInt64(bytes / pieceBytes) : 0
        default: return 0
        }
    }

    /// The maximum number of keys that are read in a pause.
    private static let mostPinned = 1 << 20

    /// Only linearizability is local to a key and to a piece. Lists that are appended to would be read whole.
    public static func canSettle(options: WorkloadOptions, promise: ConsistencyModel) -> Bool {
        promise == .linearizable && options.keyCount <= mostPinned && !options.mix.kinds.contains("append")
    }

    /// Judges the operations in memory, and keeps a value for each key.
    public mutating func settle(budgetNanoseconds: UInt64) {
        guard promise == .linearizable else { return }
        let history = operations.removeAll()
        let kept = pieces.settle(history, budget: Self.budget(budgetNanoseconds))
        countLetGo += history.count - kept.count
        operations = RunList(kept)
    }

    private static func budget(_ nanoseconds: UInt64) -> ConsistencyChecker.Budget {
        ConsistencyChecker.Budget(time: .nanoseconds(Int64(clamping: nanoseconds)))
    }

    /// Whether the history keeps the promise.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let budget = Self.budget(budgetNanoseconds)
        var verdict =
            if unnamedKeys > 0 {
                Verdict.unknown(reason: "\(unnamedKeys) operations on keys that the load doesn't name")
            } else if sessionsLeftOut > 0 {
                Verdict.unknown(reason: "\(sessionsLeftOut) operations beyond the limit of 65,536 sessions")
            } else if pieces.count > 0 {
                pieces.verdict(on: history, budget: budget)
            } else {
                ConsistencyChecker.check(history: history, model: promise, budget: budget)
            }
        // A server that stores nothing never returns a wrong value.
        if promise == .eventual, verdict.isCorrect, !hasFoundValue {
            verdict = .unknown(reason: "no read found a value")
        }
        if promise == .eventual, verdict.isCorrect, Self.showsNoWrite(history) {
            verdict = .unknown(reason: "no read found a value that the load had written")
        }
        let basis = "\(count) operations" + (pieces.count > 0 ? " in \(pieces.count + 1) pieces" : "")
        return [JudgedProperty(property: promise.rawValue, verdict: verdict, basis: basis)]
    }

    /// The models that the history satisfies and the staleness of its reads; nil if the history is incomplete.
    public func consistency(knowing verdicts: [JudgedProperty], budgetNanoseconds: UInt64) -> ConsistencyEvidence? {
        guard unnamedKeys == 0, sessionsLeftOut == 0, pieces.count == 0 else { return nil }
        var known: [ConsistencyModel: Verdict] = [:]
        for judged in verdicts {
            if let model = ConsistencyModel(rawValue: judged.property) { known[model] = judged.verdict }
        }
        return ConsistencyEvidence(
            history: history, known: known, budget: Self.budget(budgetNanoseconds))
    }
}

extension KeyValueJudge: UserNamingJudge {
    /// Counter-examples have the numbers of sessions. All sessions beyond the limit share the last number.
    package func user(numbered number: Int) -> Int? {
        number < UInt16.max ? sessions.first { $0.value == number }?.key.user : nil
    }
}

extension KeyValueJudge: KeyListingJudge {
    package var writtenKeys: Set<Int64>? {
        guard countLetGo == 0 else { return nil }
        return Set(history.lazy.filter { $0.kind != .get && $0.outcome != .failed }.map { Int64($0.key) })
    }
}
