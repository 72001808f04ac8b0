import ProtocolKit
import Verification

/// Everything that the parts of a trial have seen in one block. ``Assessment`` draws the conclusions.
///
/// Each part reports good and bad news in one value, and a pass needs all of these values. So a lost report can't
/// improve a result.
package struct Observations: Sendable {
    package var measured: Measurements
    /// The start of the window on the history's clock.
    package var windowStart: UInt64 = 0
    /// When each node's snapshots were written, by the same clock, and their sizes.
    package var snapshots: [(span: Range<UInt64>, bytes: Int)] = []
    /// One entry for each planned fault.
    package var faults: [FaultRecord] = []
    /// For each loss of power after the window, its faults.
    package var furtherLosses: [[FaultRecord]] = []
    /// The positions of those that needed no stake.
    package var unstakedLosses: Set<Int> = []
    package var quietRepeat: QuietObservation?
    /// Whether a series of crashes has seen requests change files in several steps.
    package var hasRequestsInParts = false
    /// The longest time after a restart for which final reads have waited, as for a saga's refunds.
    package var lateWorkNanoseconds: UInt64 = 0
    package var leaders: [LeaderSighting] = []
    package var history: HistoryObservation?
    /// A system without servers has neither of these two.
    package var load: LoadObservation?
    package var servers: ServerObservation?
    /// Sentences for the reader that bear on no conclusion.
    package var notes: [String] = []
    package var isInterrupted = false
    package var evidence: EvidenceRecord?
    /// Whether a node has left a file in the folder for its data.
    package var hasNodeData = false

    package init(_ measured: Measurements) { self.measured = measured }

    /// The time from the last restart until the final reads that had failed were answered; 0 without either.
    package var waitForFinalReads: UInt64 {
        guard let end = load?.endOfRepeatedReads, let restart = faults.last(where: { $0.form?.isRestart == true })
        else { return 0 }
        return end - min(end, windowStart + restart.afterNanoseconds)
    }

    /// The figures, the faults and the checkers' answers, for parts whose report depends on those.
    package var draft: TrialRecord {
        var record = TrialRecord(measured)
        record.note(snapshots: snapshots, windowStart: windowStart)
        record.faults = faults
        let losses = quietRepeat?.isCause == true ? [] : furtherLosses.flatMap(\.self)
        let later = losses + (quietRepeat?.faults ?? [])
        if !later.isEmpty { record.laterFaults = later }
        record.evidence = evidence
        record.verdicts = history?.verdicts ?? []
        record.consistency = history?.consistency
        record.promise = history?.promise
        record.placeViolations(windowStart: windowStart)
        record.warnings += notes
        record.isInterrupted = isInterrupted
        return record
    }
}

/// The checkers' answers about a history. `correct` only means that they found no violation in it.
package struct HistoryObservation: Sendable {
    package var verdicts: [JudgedProperty]
    package var consistency: ConsistencyEvidence?
    /// The part of the promise that they have checked.
    package var promise: String?

    package init(_ verdicts: [JudgedProperty]) { self.verdicts = verdicts }
}

/// The facts about a load that its figures and its history don't hold.
package struct LoadObservation: Sendable {
    package enum FinalReads: Sendable {
        /// The service has none, as a lock hasn't.
        case absent
        case answered
        case unanswered
    }

    /// Whether the servers aren't nodes that the trial has started of one of our algorithms.
    package var isForeign: Bool
    /// Whether the faults have left a node down.
    package var isShortOfNodes = false
    package var deadNodes = 0
    /// Whether all races after the load went to one node.
    package var hasLoneWriter = false
    /// Whether a command of the user's still ran when the window ended.
    package var isDrillLate = false
    /// The user's commands that were started.
    package var commands: [CommandObservation] = []
    /// What looks at the servers have shown beside those commands.
    package var absences: [ServerAbsence] = []
    /// Whether the servers replace a lost leader by themselves.
    package var electsLeader = true
    /// The service of each kind of operation on each side; empty in a trial without faults.
    package var service: [KindService] = []
    /// The kinds whose service was back when the load went on after the window.
    package var servedInOvertime: Set<String> = []
    /// The time from the window's end until that load ended.
    package var overtimeNanoseconds: UInt64 = 0
    /// Whether the further losses of power have ended because service didn't come back in full.
    package var lacksLaterService = false
    /// Whether clients stay with a node that fails, because the promise holds only then.
    package var pinsClients = false
    /// The positions in ``TrialRecord/allFaults`` of those across which a lock was held and then asked for; nil if no
    /// lock must outlast them.
    package var heldAcross: Set<Int>?
    /// Whether every staked lease ended in the outage after a kill or a user's command.
    package var hasLapsedStakes = false
    /// Nil unless rivals have asked for those locks.
    package var abandonedLocks: AbandonedLockTally?
    /// Why their holders' library got no processes of its own, and so kept running meanwhile; nil if it got them.
    package var failureOfHolders: String?
    package var finalReads = FinalReads.unanswered
    /// When those of them were answered that had failed at first, by the history's clock; nil if none had.
    package var endOfRepeatedReads: UInt64?
    /// Whether a key took no write, or a lock wasn't granted, when each was tried once more after the faults.
    package var lacksRewrites = false
    /// How the final reads of an eventually consistent store differed from each other, or from its writes.
    package var divergence: String?
    /// The running servers of such a store that answered none of those reads.
    package var unreadNodes: Set<Int> = []
    /// The answers that didn't fit their requests.
    package var malformedAnswers = 0
    /// Why the load ended before its window did, other than by a request to stop.
    package var earlyEnd: String?

    package init(isForeign: Bool) { self.isForeign = isForeign }
}
