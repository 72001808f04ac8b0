import ByteCoding
import Foundation
import LoopbackRuntime
import ProtocolKit
import Verification

/// The part of a trial's history that one process judges. ``ServiceHistory`` knows the judge's type.
package class TrialHistory: @unchecked Sendable {  // guarded by `exclusively`
    /// The loop of a generator that has the history to itself, and records without the lock.
    package var ownLoop: EventLoop?
    let lock = NSLock()
    /// Records packed operations. It is a closure so that it is specialised for the judge.
    package var recordPacked: (UnsafeRawBufferPointer) throws(WireError) -> Void = { _ in }

    /// Runs `body` while nothing is recorded. Not for the history's own loop.
    package func exclusively<Value>(_ body: () throws -> Value) rethrows -> Value {
        if let ownLoop { try ownLoop.queue.sync(execute: body) } else { try lock.withLock(body) }
    }

    /// Records that the judge holds; nil if nothing is judged.
    package var heldRecords: Int? { nil }
    /// Discards the history, which can't be judged any more.
    package func giveUp() {}
    /// Lets the judge settle on the calling thread, while the load is paused. Unlike the others, it needs no guard.
    package func settle(budgetNanoseconds: UInt64) {}
    package func finished() -> FinishedHistory { .none }
    /// The judge, if it can write its history out.
    package var exporter: (any ExportingJudge)? { nil }
    /// The operations for people to read; nil if the judge can't list them.
    package var events: [Counterexample.Event]? { nil }
    var convergingJudge: (any ConvergingJudge)? { nil }

    /// The violations that a new judge finds in this process's journals alone. It needs no guard.
    package func violations(inPart pieces: [Bytes], budgetNanoseconds: UInt64) throws -> [JudgedProperty] { [] }
}

final class ServiceHistory<Judge: HistoryJudge>: TrialHistory, @unchecked Sendable {
    var judge: Judge?
    /// The nodes that have answered. Journals don't carry them.
    var answers: AnswerLog
    private let numbering: ClientNaming.Numbering
    /// A judge that has recorded nothing; nil unless it is needed for parts.
    private let blank: Judge?
    /// How many operations had been recorded when the history became too long to be held; nil if it didn't.
    private var givenUpAfter: Int?

    init(_ judge: Judge?, clients: Int = 1, inFlight: Int = 1, rivals: Int = 0, judgesParts: Bool = false) {
        answers = AnswerLog(users: clients * (inFlight + 1) + rivals)
        numbering = .interleaved(clients: clients, usersPerClient: inFlight)
        (self.judge, blank) = (judge, judgesParts ? judge : nil)
        super.init()
        recordPacked = { [unowned(unsafe) self] (bytes) throws(WireError) in
            var entries = ByteReader(bytes)
            while entries.remaining > 0 {
                let entry = try Journal.Entry(&entries)
                var body = ByteReader(entry.body)
                try self.judge?.record(
                    client: entry.client, user: entry.user, packed: &body, sent: entry.sent, received: entry.received)
            }
        }
    }

    override var heldRecords: Int? { judge?.heldCount }

    override var exporter: (any ExportingJudge)? { judge as? any ExportingJudge }

    override var events: [Counterexample.Event]? {
        guard let judge, let listing = judge as? any ListingJudge else { return nil }
        return ClientNaming(of: judge, numbering).applied(toHistory: listing.events)
    }

    override var convergingJudge: (any ConvergingJudge)? { judge as? any ConvergingJudge }

    override func giveUp() {
        givenUpAfter = judge?.count ?? givenUpAfter
        judge = nil
    }

    override func settle(budgetNanoseconds: UInt64) {
        guard var judge = exclusively({ self.judge.take() }) else { return }
        judge.settle(budgetNanoseconds: budgetNanoseconds)
        exclusively { self.judge = judge }
    }

    override func violations(inPart pieces: [Bytes], budgetNanoseconds: UInt64) throws -> [JudgedProperty] {
        let part = ServiceHistory(blank)
        for piece in pieces { try piece.withUnsafeBytes { try part.recordPacked($0) } }
        guard let judge = part.judge else { return [] }
        let violations = judge.violationsOfPart(budgetNanoseconds: budgetNanoseconds)
        return ClientNaming(of: judge, numbering).applied(to: violations)
    }

    override func finished() -> FinishedHistory {
        guard let judge else { return givenUpAfter.map { .tooLong(operations: $0) } ?? .none }
        let naming = ClientNaming(of: judge, numbering, answers: answers)
        return .kept(
            operations: judge.count, verdicts: { naming.applied(to: judge.verdicts(budgetNanoseconds: $0)) },
            consistency: { judge.consistency(knowing: $0, budgetNanoseconds: $1).map { naming.applied(to: $0) } },
            figures: { judge.figures })
    }
}

/// The history of a load that has ended, for judging.
package enum FinishedHistory: Sendable {
    /// Judging was off, or was abandoned after a stop request.
    case none
    /// The history outgrew the memory after this many operations.
    case tooLong(operations: Int)
    /// Closures that compute the verdicts and the observed consistency within a budget in nanoseconds, and other
    /// figures.
    case kept(
        operations: Int, verdicts: @Sendable (UInt64) -> [JudgedProperty],
        consistency: @Sendable ([JudgedProperty], UInt64) -> ConsistencyEvidence?,
        figures: @Sendable () -> [(name: String, value: Double)])
}
