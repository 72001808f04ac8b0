import ProtocolKit

struct ThreePhaseOptions: SystemOptions {
    enum Timing: String, CaseIterable {
        case bounded
        case any
    }

    var bank: BankOptions
    /// Whether simulations respect the protocol's bound on delays.
    let isTimingBounded: Bool
    let fault: ThreePhaseFault?

    init(_ options: inout OptionReader) {
        bank = BankOptions(&options)
        let timing = options.choice(
            "timing", default: Timing.bounded,
            "whether simulations keep messages and pauses within the bound that the protocol needs, or show what breaks"
        )
        isTimingBounded = timing == .bounded
        fault = options.plantedFault()
    }

    /// How long a participant that has voted waits for a message before it assumes that the coordinator has failed. The
    /// coordinator ends each phase within 1.25 vote time-outs.
    func patience(rank: Int) -> UInt64 { UInt64(2 + rank) * bank.voteTimeout }

    /// The upper bound on the response time of a live participant.
    var answerTime: UInt64 { bank.voteTimeout / 2 }
}

/// Planted faults of three-phase commit, for tests of the checkers.
enum ThreePhaseFault: String, PlantedFault {
    case commitOnMissingVote = "commit-on-missing-vote: the coordinator aborts when a vote is overdue"
    case forgetPrepare = "forget-prepare: a prepare record is durable before the participant votes yes"
}

// The rules that planted faults disable.
extension ThreePhaseOptions {
    var needsAllVotes: Bool { fault != .commitOnMissingVote }
    var forcesPrepares: Bool { fault != .forgetPrepare }
}
