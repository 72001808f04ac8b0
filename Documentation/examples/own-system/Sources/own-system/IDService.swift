import ProtocolKit
import Verification

/// Hands out IDs, and promises never to repeat one.
enum IDService: Service {
    struct Operation {}
    typealias Result = UInt64

    struct Promise: ServicePromise {
        let name = "unique"
    }

    static let name = "ids"
    static let kinds = ["next"]
    static let defaultMix = "next"
    static let writesValues = false
    static let holdsLocks = false
    static let profile = ServiceProfile(
        topic: "Unique IDs", work: "IDs",
        figures: [ServiceFigure("skipped_ids", title: "skipped", noun: "the number of skipped IDs", joining: .sum)],
        kindsWithKeys: [])

    static func kind(of operation: Operation) -> Int { 0 }

    struct Source: OperationSource {
        init(user: Int, users: Int, options: WorkloadOptions) {}

        func next() -> Operation { Operation() }

        func followUp(_: Operation, _: Completion<UInt64>) -> (operation: Operation, delayNanoseconds: UInt64)? { nil }

        static func prologue(options: WorkloadOptions) -> [Operation] { [] }
        static func epilogue(options: WorkloadOptions) -> [Operation] { [] }
    }

    struct Judge: HistoryJudge {
        private var ids: [UInt64] = []

        init(options: WorkloadOptions, promise: Promise) {}

        var count: Int { ids.count }

        mutating func record(
            client: Int, user: Int, note: Operation, completion: Completion<UInt64>, sent: UInt64, received: UInt64
        ) {
            if case .answered(let id) = completion { ids.append(id) }
        }

        func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
            let sorted = ids.sorted()
            var verdict: Verdict = count < 2 ? .unknown(reason: "fewer than two IDs were handed out") : .correct
            if let (id, _) = zip(sorted, sorted.dropFirst()).first(where: ==) {
                verdict = .violated(Counterexample(summary: "ID \(id) was handed out twice"))
            }
            return [JudgedProperty(property: "unique", verdict: verdict, basis: "\(count) IDs")]
        }

        var figures: [(name: String, value: Double)] {
            guard let first = ids.min(), let last = ids.max() else { return [] }
            return [("skipped_ids", Double(last - first) + 1 - Double(Set(ids).count))]
        }
    }
}
