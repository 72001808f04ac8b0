import ByteCoding
import ProtocolKit
import RESP
import Verification
import Workload

/// One counter: `add` answers the new count, `read` the count.
enum TallyService: Service {
    enum Operation: Sendable, Hashable { case add, read }
    typealias Result = UInt64
    typealias Source = TallySource
    typealias Judge = TallyJudge

    static let name = "tally"
    static let kinds = ["add", "read"]
    static let defaultMix = "add=80,read=20"
    static func kind(of operation: Operation) -> Int { operation == .add ? 0 : 1 }
    static func fits(_ count: UInt64, _ operation: Operation) -> Bool { count != .max }
    static func outcome(of count: UInt64) -> String? { count % 2 == 0 ? "even" : "odd" }
}

struct TallySource: OperationSource {
    let mix: OperationMix
    var random: SeededGenerator

    init(user: Int, users: Int, options: WorkloadOptions) {
        mix = options.mix
        random = SeededGenerator(seed: options.seed).split(UInt64(user))
    }

    mutating func next() -> TallyService.Operation {
        mix.shares[mix.next(&random)].kind == "add" ? .add : .read
    }

    mutating func followUp(
        _ operation: TallyService.Operation, _ completion: Completion<UInt64>
    ) -> (operation: TallyService.Operation, delayNanoseconds: UInt64)? { nil }

    static func prologue(options: WorkloadOptions) -> [TallyService.Operation] { [.add] }
    static func epilogue(options: WorkloadOptions) -> [TallyService.Operation] { [.read] }
}

/// Judges a counter completely, except for reads in between. Answers of `add` are distinct and in real-time order, a
/// read is at least any count answered before it, and the last read counts every answered `add` and no more than were
/// asked.
struct TallyJudge: HistoryJudge {
    struct Entry { let isAdd: Bool, answer: UInt64?, mayHaveHappened: Bool, sent: UInt64, received: UInt64 }
    var entries: [Entry] = []
    var count: Int { entries.count }

    init(options: WorkloadOptions, promise: ConsistencyModel) {}

    mutating func record(
        client: Int, user: Int, note operation: TallyService.Operation, completion: Completion<UInt64>, sent: UInt64,
        received: UInt64
    ) {
        var answer: UInt64?
        var mayHaveHappened = true
        switch completion {
        case .answered(let value): answer = value
        case .failed: mayHaveHappened = false
        case .indeterminate: break
        }
        entries.append(
            Entry(
                isAdd: operation == .add, answer: answer, mayHaveHappened: mayHaveHappened, sent: sent,
                received: received))
    }

    func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        [JudgedProperty(property: "counts", verdict: verdict, basis: "\(count) operations")]
    }

    private var verdict: Verdict {
        func violated(_ summary: String) -> Verdict { .violated(Counterexample(summary: summary)) }
        let asked = entries.filter { $0.isAdd && $0.mayHaveHappened }.count
        var highest = UInt64(0)
        var seen: [UInt64] = []
        // Entries are recorded in the order in which they ended.
        for entry in entries {
            guard let answer = entry.answer else { continue }
            if answer > asked { return violated("\(answer) counted of \(asked) asked for") }
            let before = entries.prefix { $0.received < entry.sent }.compactMap(\.answer).max() ?? 0
            if answer < before + (entry.isAdd ? 1 : 0) { return violated("\(answer) after \(before) was answered") }
            highest = max(highest, answer)
            if entry.isAdd { seen.append(answer) }
        }
        seen.sort()
        for (left, right) in zip(seen, seen.dropFirst()) where left == right {
            return violated("\(left) was answered twice")
        }
        guard let last = entries.last, !last.isAdd, let final = last.answer else {
            return .unknown(reason: "there is no last read")
        }
        return final < highest ? violated("\(final) at the end, \(highest) before") : .correct
    }
}

enum TallyResponse: ClientResponse, Equatable {
    case count(UInt64)
    case refused(Refusal)

    static func refusal(_ refusal: Refusal) -> TallyResponse { .refused(refusal) }
    var refusal: Refusal? { if case .refused(let refusal) = self { refusal } else { nil } }

    init?(_ value: RESPValue) {
        guard case .integer(let number) = value, number >= 0 else { return nil }
        self = .count(UInt64(number))
    }

    func encode(into writer: inout ByteWriter) {
        if case .count(let number) = self { writer.writeInteger(Int64(number)) }
    }
}
