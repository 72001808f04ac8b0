import ByteCoding
import KeyValue
import ProtocolKit
import Verification
import Workload

/// Judges a scan as a read of each key in its range, also of those that it didn't return.
///
/// So a scan that skips a key, or shows a stale or deleted one, is a violation. A scan needn't be one snapshot.
public struct ScanJudge: HistoryJudge {
    private var judge: KeyValueJudge
    /// The first key that a scan returned out of order, twice, or from outside its range.
    private var stray: String?
    private var scans = 0
    private var unansweredScans = 0
    public private(set) var count = 0

    /// A judge of one run.
    public init(options: WorkloadOptions, promise: ConsistencyModel) {
        judge = KeyValueJudge(options: options.withScansAsReads, promise: promise)
    }

    public mutating func record(
        client: Int, user: Int, note: ScanOperation, completion: Completion<ScanResult>, sent: UInt64, received: UInt64
    ) {
        count += 1
        func add(_ command: KeyValueCommand, _ completion: Completion<KeyValueResponse>) {
            judge.record(
                client: client, user: user, note: KeyValueNote(command), completion: completion, sent: sent,
                received: received)
        }
        switch (note.action, completion) {
        case (.single(let command), .answered(let result)): add(command, .answered(result.single))
        case (.single(let command), .failed(let error)): add(command, .failed(error))
        case (.single(let command), .indeterminate(let error)): add(command, .indeterminate(error))
        case (.scan(let keys, let numbers), .answered(let result)):
            scans += 1
            var rest = result.items[...]
            for number in numbers {
                let key = keys[number]
                add(.get(key: key), .answered(rest.first?.key == key ? .value(rest.removeFirst().value) : .absent))
            }
            if let item = rest.first, stray == nil {
                stray =
                    "a scan from \(keys[numbers.lowerBound]) to \(keys[numbers.upperBound]) returned "
                    + "\(item.key.text.prefix(80).debugDescription) out of order, twice, or from outside its range"
            }
        case (.scan, _): unansweredScans += 1
        }
    }

    /// The reads and writes in memory.
    public var heldCount: Int { judge.heldCount }

    /// Whether the keys are few enough to be read in a pause.
    public static func canSettle(options: WorkloadOptions, promise: ConsistencyModel) -> Bool {
        KeyValueJudge.canSettle(options: options, promise: promise)
    }

    /// Judges the operations in memory, and keeps a value for each key.
    public mutating func settle(budgetNanoseconds: UInt64) { judge.settle(budgetNanoseconds: budgetNanoseconds) }

    /// Whether each key's history keeps the promise.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        judge.verdicts(budgetNanoseconds: budgetNanoseconds).map { judged in
            var verdict = stray.map { .violated(Counterexample(summary: $0)) } ?? judged.verdict
            if verdict.isCorrect, scans == 0, unansweredScans > 0 { verdict = .unknown(reason: "no scan was answered") }
            return JudgedProperty(
                property: judged.property, verdict: verdict,
                basis:
                    "\(judged.basis) on single keys, with those in the ranges of \(scans) scans; a scan isn't judged as one snapshot"
            )
        }
    }
}

extension ScanJudge: UserNamingJudge {
    package func user(numbered number: Int) -> Int? { judge.user(numbered: number) }
}
