import ProtocolKit

struct TwoPhaseOptions: SystemOptions {
    /// The coordinator's answer to a participant in doubt about an unknown transaction.
    enum Presumption: String, CaseIterable {
        /// An unknown transaction has aborted, but aborts are still logged.
        case nothing
        case abort
        case commit
    }

    enum Acknowledgement: String, CaseIterable {
        case withVotes = "with-votes"
        case atOnce = "at-once"
    }

    var bank: BankOptions
    let presumption: Presumption
    let hasLastAgent: Bool
    let fault: TwoPhaseFault?

    init(_ options: inout OptionReader) {
        bank = BankOptions(&options)
        presumption = options.choice(
            "presumed", default: Presumption.abort,
            "the outcome presumed for a forgotten transaction; determines which log records are needed"
        )
        let acknowledgement = options.choice(
            "acknowledge", default: Acknowledgement.withVotes,
            "when participants log an outcome and acknowledge it: with their next vote, or at once")
        bank.acknowledgesAtOnce = acknowledgement == .atOnce
        hasLastAgent = options.toggle(
            "last-agent", default: false, "whether the last participant decides, which saves it a message")
        if hasLastAgent, presumption != .abort {
            options.refuse(.unsuitable("last-agent=on goes with presumed=abort only", system: "2pc"))
        }
        fault = options.plantedFault()
        bank.keepsLocks = fault != .releaseBeforeDecision
    }

    /// Whether an abort is recorded before others are notified.
    var recordsAborts: Bool { presumption == .nothing }
    /// Whether participants acknowledge aborts. They must if a forgotten abort would count as a commit.
    var acknowledgesAborts: Bool { presumption != .abort }
}

/// Planted faults of two-phase commit, for tests of the checkers.
enum TwoPhaseFault: String, PlantedFault {
    case commitOnMissingVote = "commit-on-missing-vote: the coordinator aborts when a vote is overdue"
    case forgetPrepare = "forget-prepare: a prepare record is durable before the participant votes yes"
    case wrongPresumption =
        "wrong-presumption: the coordinator presumes the wrong outcome for an unknown transaction"
    case releaseBeforeDecision = "release-before-decision: a participant keeps its locks until the decision"
    case replyBeforeForce = "reply-before-force: the commit record is durable before the client is told"
}

// The rules that planted faults disable.
extension TwoPhaseOptions {
    var needsAllVotes: Bool { fault != .commitOnMissingVote }
    var forcesPrepares: Bool { fault != .forgetPrepare }
    var forcesDecisions: Bool { fault != .replyBeforeForce }
    /// Whether the coordinator presumes that an unknown transaction has committed.
    var presumesCommit: Bool { (presumption == .commit) != (fault == .wrongPresumption) }
}
