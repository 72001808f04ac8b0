import ProtocolKit

struct PaxosCommitOptions: SystemOptions {
    enum Learning: String, CaseIterable {
        case leader
        case direct
    }

    let bank: BankOptions
    /// How many acceptors may fail: F of 2F + 1.
    let faults: Int
    /// Whether acceptors also notify the participants, as in the paper's faster variant.
    let learnsDirectly: Bool
    let fault: PaxosCommitFault?

    init(_ options: inout OptionReader) {
        bank = BankOptions(&options)
        faults = options.integer("faults", 0...2, default: 1, "how many of the acceptors may fail: F of 2F+1")
        let learning = options.choice(
            "learn", default: Learning.leader,
            "how participants learn that all have voted yes: from the leader, or from the acceptors, which is faster")
        learnsDirectly = learning == .direct
        fault = options.plantedFault()
    }

    var acceptors: Int { 2 * faults + 1 }
    var majority: Int { faults + 1 }
}

/// Planted faults of Paxos Commit, for tests of the checkers.
enum PaxosCommitFault: String, PlantedFault {
    case forgetPrepare = "forget-prepare: a prepare record is durable before the participant votes yes"
    case ignoreAccepted = "ignore-accepted: a leader that takes over proposes the votes that an acceptor has accepted"
}

// The rules that planted faults disable.
extension PaxosCommitOptions {
    var forcesPrepares: Bool { fault != .forgetPrepare }
    var respectsAccepted: Bool { fault != .ignoreAccepted }
}
