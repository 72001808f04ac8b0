import ProtocolKit
import Verification

/// Checks each answer against its job, and measures how the jobs were spread. It keeps counts, and no history.
public struct WorkJudge: HistoryJudge {
    /// Keys beyond this number aren't followed for the figure of affinity.
    private static let mostKeys = 1 << 20

    public private(set) var count = 0
    private var wrong: Counterexample?
    /// The answers of each server.
    private var served: [Int] = []
    /// The server of each key's last answer, plus one; 0 before the first.
    private var lastServer: [Int32]
    private var repeated = 0
    private var kept = 0
    private var harm = HarmTimeline()

    public init(options: WorkloadOptions, promise: WorkPromise) {
        lastServer = Array(repeating: 0, count: min(options.keyCount, Self.mostKeys))
    }

    /// No operation stays in memory.
    public var heldCount: Int { 0 }

    /// Records a finished job.
    public mutating func record(
        client: Int, user: Int, note job: Job, completion: Completion<JobResult>, sent: UInt64, received: UInt64
    ) {
        count += 1
        guard case .answered(let result) = completion else { return harm.record(sent: sent, isHurt: true) }
        harm.record(sent: sent, isHurt: result.isDegraded)
        if served.isEmpty { served = Array(repeating: 0, count: result.servers) }
        served[result.server] += 1
        if Int(job.key) < lastServer.count {
            let last = lastServer[Int(job.key)]
            if last != 0 { repeated += 1 }
            if last == result.server + 1 { kept += 1 }
            lastServer[Int(job.key)] = Int32(result.server + 1)
        }
        guard result.answer != job.answer, wrong == nil else { return }
        let label = "job \(job.number) on key \(job.key) → \(result.answer)"
        wrong = Counterexample(
            summary:
                "a request to server \(result.server) got the answer \(result.answer), and its own is \(job.answer)",
            events: [
                .init(
                    actor: "user \(user)", label: label, startNanoseconds: sent, endNanoseconds: received,
                    isOffender: true)
            ])
    }

    /// Whether each answer was that of its request.
    public func verdicts(budgetNanoseconds: UInt64) -> [JudgedProperty] {
        let answered = served.reduce(0, +)
        let verdict =
            wrong.map(Verdict.violated) ?? (answered > 0 ? .correct : .unknown(reason: "nothing was answered"))
        let basis = "\(answered) answers from \(served.count { $0 > 0 }) servers"
        return [JudgedProperty(property: "matching-answers", verdict: verdict, basis: basis)]
    }

    /// How the answers were spread over servers and keys, and the harm that a bad server did.
    public var figures: [(name: String, value: Double)] {
        let shares = served.map { Double($0) }
        let (sum, servers) = (shares.reduce(0, +), Double(shares.count))
        guard let busiest = shares.max() else { return [] }
        return [
            ("server_fairness_jain", sum * sum / (servers * shares.reduce(0) { $0 + $1 * $1 })),
            ("busiest_server_multiple", busiest * servers / sum),
        ] + (repeated > 0 ? [("affinity_kept_share", Double(kept) / Double(repeated))] : [])
            + harm.figures(evenShare: 1 / servers)
    }
}

/// The requests that a bad server hurt, by the time at which they were sent.
///
/// A request is hurt if it got no answer, or if a slow server or its backlog delayed it.
struct HarmTimeline: Sendable {
    private static let slotNanoseconds = UInt64.milliseconds(5)
    /// The most slots, which cover 23 hours. Later requests aren't counted.
    private static let mostSlots = 1 << 24
    /// The server counts as avoided only if that lasted for this share of the time since the first harm.
    private static let lastingShare = 0.25

    private var slots: [UInt64: (sent: Int, hurt: Int)] = [:]

    mutating func record(sent: UInt64, isHurt: Bool) {
        guard slots.count < Self.mostSlots else { return }
        slots[sent / Self.slotNanoseconds, default: (0, 0)].sent += 1
        if isHurt { slots[sent / Self.slotNanoseconds]?.hurt += 1 }
    }

    /// The share of the requests that were hurt, from the first of them on, and the time until the server was avoided.
    ///
    /// The server is avoided from the time at which the hurt requests most exceed half of one server's even share, summed
    /// from the first. Over every stretch that begins then, they are fewer than that.
    func figures(evenShare: Double) -> [(name: String, value: Double)] {
        let affected = slots.sorted { $0.key < $1.key }.drop { $0.value.hurt == 0 }
        guard let first = affected.first?.key, let last = affected.last?.key else { return [] }
        var (sent, hurt, most, end) = (0, 0, 0.0, first)
        for (slot, counts) in affected {
            (sent, hurt) = (sent + counts.sent, hurt + counts.hurt)
            let excess = Double(hurt) - Double(sent) * evenShare / 2
            if excess > most { (most, end) = (excess, slot) }
        }
        let isAvoided = Double(last - end) > Self.lastingShare * Double(last - first)
        return [
            ("hurt_share", Double(hurt) / Double(sent)), ("bad_server_avoided", isAvoided ? 1 : 0),
            ("avoided_after_ns", Double(((isAvoided ? end : last) - first + 1) * Self.slotNanoseconds)),
        ]
    }
}

extension WorkJudge: UserNamingJudge {}
