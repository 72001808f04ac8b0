import LoadGeneration
import ProtocolKit
import Ranks
import Records

/// The state of the history that its generators record.
struct HistoryKeeping {
    var bound: HistoryBound
    private let piece: Int
    private let judges: Int
    /// The share of a host's room that this trial may use.
    private let share: Double
    /// How often the judges have settled.
    var settlings = 0
    /// The number of records at which the history was discarded; nil if it wasn't, or its generator did that.
    var discardedAt: Int?
    /// For each part, how far its times have been moved.
    var clocks: [ClockReport] = []

    init(canSettle: Bool, judges: Int, _ plan: PlannedTrial, _ environment: TrialEnvironment) {
        let room = HistoryBound.room(for: plan)
        (piece, self.judges) = (canSettle ? environment.pieceRecords * judges : .max, judges)
        bound = HistoryBound(piece: piece, most: environment.mostRecords ?? room)
        share = Double(bound.most) / Double(max(1, room))
    }

    /// Takes the bound from the ranks that judge. While it is sent, a history is in journals and judges at once.
    mutating func limit(toRoomOf job: any Job, _ plan: PlannedTrial) {
        let free = (plan.ranks?.load ?? []).prefix(judges).compactMap { job.freeBytes(of: $0) }.min()
        let room = Double(HistoryBound.room(for: plan, in: free)) * share * Double(judges)
        bound = HistoryBound(piece: piece, most: Int(min(1e18, plan.hasSeveralClocks ? room / 2 : room)))
    }
}

extension TrialLoad {
    /// How long the judge may take to settle, nanoseconds.
    private static var settlingNanoseconds: UInt64 { 20_000_000_000 }

    /// Lets the judges settle, if the history is long enough and nothing is under way.
    func settleIfDue(_ status: LoadStatus) {
        guard let held = status.heldRecords, held >= history.bound.settling else { return }
        // An operation that is still in flight would belong to two pieces. So the judge settles after the next piece.
        guard status.isIdle else { return history.bound.beginPiece(holding: held) }
        ask(.readPins, parts: 1)
        sendHistory()
        // Judges that lack a rank's operations would find violations.
        guard failure == nil else { return }
        ask(.settle(budgetNanoseconds: Self.settlingNanoseconds), parts: judgingParts)
        history.settlings += 1
        history.bound.beginPiece(holding: self.status().heldRecords ?? 0)
    }

    func discardHistory(holding records: Int) {
        history.discardedAt = records
        ask(.discardHistory)
    }

    /// Has all ranks send their journals to the judges.
    func sendHistory() {
        guard plan.isJudged, plan.hasSeveralClocks else { return }
        let reports = ask(.sendHistory)
        if failure == nil { history.clocks = reports.compactMap { $0?.clock } }
    }

    /// Judges the history of a load that has ended.
    ///
    /// - Parameter budget: returns the time for judging, once the judges have the history.
    func judge(budget: () -> UInt64) -> HistoryJudgement {
        if let records = history.discardedAt { return HistoryJudgement(lostAfter: records) }
        sendHistory()
        // A rank that only hosts nodes may have taken their state along.
        if let reason = job?.trouble ?? failure, plan.ranks != nil {
            return HistoryJudgement(unjudged: reason)
        }
        if let place = history.clocks.firstIndex(where: \.isContradicted), let rank = plan.ranks?.load[place] {
            return HistoryJudgement(
                unjudged:
                    "the clock of rank \(rank) drifted from rank 0's by more than \(ClockBounds.driftPerMillion) ppm")
        }
        let parts = ask(.judge(budgetNanoseconds: budget()), parts: judgingParts).map { reply in
            reply?.judgement ?? HistoryJudgement(unjudged: failure ?? HistoryJudgement.stoppedReason)
        }
        var judgement = HistoryJudgement(joining: parts, pieces: history.settlings + 1)
        guard judgement.operations != nil, let longest = history.clocks.map(\.longestNanoseconds).max() else {
            return judgement
        }
        let words = "clocks known to ±\(Quantity.describe(nanoseconds: (longest + 999) / 1_000 * 1_000))"
        for place in judgement.verdicts.indices { judgement.verdicts[place].basis += "; \(words)" }
        for (rank, report) in zip(plan.ranks?.load ?? [], history.clocks) {
            for var found in report.violations {
                found.basis += " of rank \(rank), by its own clock"
                let place = judgement.verdicts.firstIndex { $0.property == found.property && !$0.verdict.isViolated }
                if let place { judgement.verdicts[place] = found }
            }
        }
        // Such a time would mostly measure the uncertainty.
        judgement.figures.removeAll { $0.name.hasSuffix("_ns") && $0.value < 20 * Double(meanUncertainty) }
        return judgement
    }

    private var meanUncertainty: UInt64 { history.clocks.map(\.meanNanoseconds).max() ?? 0 }

    /// A warning if the clocks are too uncertain for the lock holds of other ranks to be checked.
    var clockWarning: String? {
        let hold = plan.workload.holdNanoseconds
        guard TrialSetting.hold.matters(to: plan), hold > 0, 2 * meanUncertainty >= hold else { return nil }
        let mean = Quantity.describe(nanoseconds: meanUncertainty / 1_000 * 1_000)
        return "\(plan.variant): a rank's clock was known to ±\(mean) on average, so most of its holds of "
            + "\(Quantity.describe(nanoseconds: hold)) were too short to be checked; use a longer --hold"
    }
}
