import ProtocolKit

/// A transaction at its coordinator.
struct Transaction: Sendable {
    enum State: Sendable {
        /// The slot can be reused.
        case free
        /// The participants have their assignments and are voting.
        case voting
        /// All have voted yes, and the decision needs an agent's answer or a further round.
        case confirming
        /// READ has been sent.
        case reading
        /// All values have arrived and PREPARE has been sent: the locks must have lasted until the vote.
        case votingRead
        /// The outcome is decided. Acknowledgements are missing.
        case committed, aborted
        /// Aborted by a lock conflict and waiting for a retry.
        case resting
    }

    private(set) var state: State
    var id: TransactionID
    var age: TransactionID
    var operation: BankOperation
    var work: Work
    /// The client to answer; nil once answered, or after a restart.
    var client: RequestToken?
    var participants: NodeSet
    /// The participants that have answered in this phase.
    var heard = NodeSet()
    /// The acceptors that have the votes of all participants (Paxos Commit).
    var confirmed = NodeSet()
    /// The participants that haven't acknowledged the outcome.
    var unacknowledged = NodeSet()
    /// The participant to which the decision is delegated, if any.
    var agent: Int?
    /// The kind and the ticket of its last record in the log.
    var record: RecordKind?
    var ticket = Ticket.none
    /// Whether the transaction was recovered from the log, which doesn't store its work.
    var isRecovered = false
    var retries = 0
    /// When the current phase began.
    private(set) var since: UInt64
    /// When unanswered messages were last sent.
    var sent: UInt64
    var reads: [(stamp: UInt64, values: [Int64])] = []

    init(
        _ state: State, _ id: TransactionID, _ operation: BankOperation, client: RequestToken?, participants: NodeSet,
        at now: UInt64
    ) {
        (self.state, self.id, age, self.operation, work) = (state, id, id, operation, operation.work)
        (self.client, self.participants, since, sent) = (client, participants, now, now)
    }

    /// Begins a phase, in which participants have yet to answer.
    mutating func enter(_ phase: State, at now: UInt64) {
        (state, heard, since, sent) = (phase, [], now, now)
    }

    /// Whether the outcome is known here.
    var isDecided: Bool { state == .committed || state == .aborted }
}

extension BankOperation {
    var work: Work {
        switch self {
        case .transfer(let id, let from, let to, let count, let amount):
            .pay(Payment(from: from, to: to, count: count, amount: amount, id: id))
        case .open(let first, let count, let balance): .open(first: first, count: count, balance: balance)
        case .audit: .read(first: 0, count: 0)
        case .balances(let first, let count): .read(first: first, count: count)
        }
    }
}
