import ByteCoding
import ProtocolKit
import RESP
import Verification
import Workload

/// A service whose only operation is a burst: several commands, pipelined on one connection. Each burst has its own
/// key.
enum BurstService: Service {
    struct Burst: Sendable, Hashable {}
    /// The answers to ``Burst/commands(_:)``.
    typealias Result = [RESPValue]
    typealias Source = BurstSource
    typealias Judge = BurstJudge

    static let name = "bursts"
    static let kinds = ["burst"]
    static let defaultMix = "burst=1"
    static func kind(of operation: Burst) -> Int { 0 }
}

extension BurstService.Burst {
    /// Reads before, between and after writes.
    static func commands(_ key: String) -> [[String]] {
        [["GET", key], ["SET", key, "1"], ["GET", key], ["GET", key], ["SET", key, "2"], ["GET", key]]
    }

    /// Describes an answer that violates command order, if any.
    ///
    /// Refused commands have no effect.
    static func fault(in answers: [RESPValue]) -> String? {
        var value = RESPValue.null
        for (command, answer) in zip(commands("k"), answers) {
            if case .error = answer { continue }
            if command[0] == "SET" {
                value = .bulk(Bytes(command[2]))
            } else if answer != value {
                return "\(answers): expected \(value) but read \(answer)"
            }
        }
        return nil
    }
}

struct BurstSource: OperationSource {
    typealias Operation = BurstService.Burst
    typealias Result = [RESPValue]

    init(user: Int, users: Int, options: WorkloadOptions) {}
    mutating func next() -> Operation { Operation() }
    mutating func followUp(
        _ note: Operation, _ completion: Completion<Result>
    ) -> (operation: Operation, delayNanoseconds: UInt64)? { nil }
    static func prologue(options: WorkloadOptions) -> [Operation] { [] }
    static func epilogue(options: WorkloadOptions) -> [Operation] { [] }
}

struct BurstJudge: HistoryJudge {
    var count = 0
    private var complete = 0
    private var fault: String?

    init(options: WorkloadOptions, promise: ConsistencyModel) {}

    mutating func record(
        client: Int, user: Int, note: BurstService.Burst, completion: Completion<[RESPValue]>, sent: UInt64,
        received: UInt64
    ) {
        count += 1
        guard case .answered(let answers) = completion else { return }
        if !answers.contains(where: { if case .error = $0 { true } else { false } }) { complete += 1 }
        fault = fault ?? BurstService.Burst.fault(in: answers)
    }

    func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let verdict: Verdict =
            if let fault {
                .violated(Counterexample(summary: fault))
            } else {
                complete > 0 ? .correct : .unknown(reason: "no burst was served")
            }
        return [JudgedProperty(property: "order", verdict: verdict, basis: "\(complete) bursts")]
    }
}
