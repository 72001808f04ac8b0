/// A transfer from one account to another, or to several consecutive accounts, as its client saw it.
public struct TransferRecord: Sendable, Hashable {
    /// The outcome reported to the client.
    public enum Outcome: UInt8, Sendable, Hashable, CaseIterable, Codable {
        /// The money has moved.
        case committed
        /// Nothing has happened.
        case aborted
        /// No answer: it may have committed or not.
        case indeterminate
    }

    /// The transaction.
    public var transaction: UInt64
    /// The account that pays.
    public var from: UInt32
    /// The first receiving account.
    public var to: UInt32
    /// The amount that each receiving account gets.
    public var amount: Int64
    /// The number of consecutive receiving accounts, starting at `to`.
    public var receivers: UInt16
    /// The outcome reported to the client.
    public var outcome: Outcome
    /// The client.
    public var client: UInt16
    /// When the request was sent, in nanoseconds.
    public var invokedNanoseconds: UInt64
    /// When the answer was received, in nanoseconds; `.max` when it was not.
    public var returnedNanoseconds: UInt64

    /// A transfer with every field given.
    public init(
        transaction: UInt64, from: UInt32, to: UInt32, receivers: UInt16 = 1, amount: Int64, outcome: Outcome,
        client: UInt16, invokedNanoseconds: UInt64, returnedNanoseconds: UInt64
    ) {
        self.transaction = transaction
        self.from = from
        self.to = to
        self.receivers = receivers
        self.amount = amount
        self.outcome = outcome
        self.client = client
        self.invokedNanoseconds = invokedNanoseconds
        self.returnedNanoseconds = returnedNanoseconds
    }

    private var lastPayee: Int { Int(to) + Int(receivers) - 1 }

    /// The highest account number that it names.
    public var lastAccount: Int { max(Int(from), lastPayee) }

    /// Calls `body` with each affected account and the change to its balance.
    public func forEachChange(_ body: (_ account: Int, _ change: Int64) -> Void) {
        for place in 0..<Int(receivers) { body(Int(to) + place, amount) }
        body(Int(from), -amount &* Int64(receivers))
    }

    /// The transfer as an event of a counter-example.
    package var event: Counterexample.Event {
        let payees = receivers == 1 ? "\(to)" : "each of \(to) to \(lastPayee)"
        return Counterexample.Event(
            actor: "client \(client)", label: "t\(transaction): \(amount) from \(from) to \(payees), told \(outcome)",
            startNanoseconds: invokedNanoseconds,
            endNanoseconds: returnedNanoseconds == .max || outcome == .indeterminate ? nil : returnedNanoseconds)
    }
}

/// One durable line of a participant's log.
public struct ParticipantEntry: Sendable, Hashable {
    /// The participant's action.
    public enum Step: UInt8, Sendable, Hashable, CaseIterable, Codable {
        /// Voted yes: it is prepared and can't abort by itself any more.
        case votedYes
        /// Voted no.
        case votedNo
        /// Learnt the decision to commit, and applied it.
        case committed
        /// Learnt the decision to abort, or decided so by itself.
        case aborted
    }

    /// The transaction.
    public var transaction: UInt64
    /// The step that the participant logged.
    public var step: Step

    /// Creates a log entry.
    public init(transaction: UInt64, step: Step) {
        self.transaction = transaction
        self.step = step
    }
}

/// A read of all balances in one transaction.
public struct AuditRecord: Sendable, Hashable {
    /// The sum of the balances that were read.
    public var total: Int64
    /// When the read began, in nanoseconds.
    public var invokedNanoseconds: UInt64
    /// When it was answered, in nanoseconds.
    public var returnedNanoseconds: UInt64
    /// The user that has read; nil if that isn't known.
    package var user: UInt32?

    /// An audit that found `total`.
    public init(total: Int64, invokedNanoseconds: UInt64, returnedNanoseconds: UInt64) {
        self.total = total
        self.invokedNanoseconds = invokedNanoseconds
        self.returnedNanoseconds = returnedNanoseconds
    }

    /// The audit as an event of a counter-example.
    package var event: Counterexample.Event {
        Counterexample.Event(
            actor: user.map { "user \($0)" } ?? "audit", label: "audit → total \(total)",
            startNanoseconds: invokedNanoseconds,
            endNanoseconds: returnedNanoseconds)
    }
}

/// The recorded history of a run of the bank workload.
public struct BankHistory: Sendable {
    /// The balance of each account at the start; account numbers are indices.
    public var initialBalances: [Int64]
    /// The balance of each account after the system has quiesced, or `nil` when it was not read.
    public var finalBalances: [Int64]?
    /// All transfers that were asked for.
    public var transfers: [TransferRecord]
    /// Consistent reads of all accounts.
    public var audits: [AuditRecord]
    /// Each participant's log in its own order, complete from the start of the run; empty when logs are not known.
    public var participantLogs: [[ParticipantEntry]]
    /// For each account the participant that keeps it, an index into `participantLogs`; empty when not known.
    public var homes: [Int]
    /// Whether the logs contain votes. A transfer within one participant needs no vote.
    public var logsHoldVotes: Bool

    /// Creates a history; leave unknown parts empty.
    public init(
        initialBalances: [Int64], finalBalances: [Int64]?, transfers: [TransferRecord], audits: [AuditRecord] = [],
        participantLogs: [[ParticipantEntry]] = [], homes: [Int] = [], logsHoldVotes: Bool = false
    ) {
        self.initialBalances = initialBalances
        self.finalBalances = finalBalances
        self.transfers = transfers
        self.audits = audits
        self.participantLogs = participantLogs
        self.homes = homes
        self.logsHoldVotes = logsHoldVotes
    }
}
