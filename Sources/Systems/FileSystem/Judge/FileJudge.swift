import ProtocolKit
import Verification

/// Checks that the names are linearizable, and that reads return the bytes that were synced.
@_documentation(visibility: internal)
public struct FileJudge: HistoryJudge {
    public private(set) var count = 0
    private var names = NameHistory()
    private var contents: ContentHistory
    private let movesBytes: Bool

    public init(options: WorkloadOptions, promise: FilePromise) {
        contents = ContentHistory(transferBytes: Transfer.bytes(in: options))
        movesBytes = FileSource.kinds(in: options).contains { $0 == .write || $0 == .append || $0 == .read }
    }

    public mutating func record(
        client: Int, user: Int, note operation: FileOperation, completion: Completion<FileResult>, sent: UInt64,
        received: UInt64
    ) {
        count += 1
        var span = Span(user: UInt32(clamping: user), sent: sent, received: received)
        var answer: FileResponse.Answer?
        switch completion {
        case .answered(let result): answer = result.answer
        case .indeterminate:
            span.received = Span.never
            contents.recordFailure(of: operation.action)
        case .failed(let error):
            if error != .overloaded { contents.recordFailure(of: operation.action) }
            return
        }
        names.record(operation.action, answer, span)
        contents.record(operation.action, answer, span)
    }

    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let deadline = ContinuousClock.now + .nanoseconds(Int64(clamping: budgetNanoseconds))
        return [names.judged(until: deadline)] + (movesBytes || !contents.isEmpty ? [contents.judged()] : [])
    }
}

/// Who did an operation, and when.
struct Span: Sendable {
    /// The end of an operation that may have taken effect at any later time.
    static let never = UInt64.max

    var user: UInt32
    var sent: UInt64
    var received: UInt64

    func event(_ label: String, isOffender: Bool = false) -> Counterexample.Event {
        Counterexample.Event(
            actor: "user \(user)", label: label, startNanoseconds: sent,
            endNanoseconds: received == Self.never ? nil : received,
            isOffender: isOffender)
    }
}

extension FileJudge: UserNamingJudge {}
