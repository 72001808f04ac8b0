import ProtocolKit

/// The options of all commit protocols; times in nanoseconds.
struct BankOptions: SystemOptions {
    enum Locking: String, CaseIterable {
        case waitDie = "wait-die"
        case noWait = "no-wait"
    }

    /// Whether an older transaction waits for locks (wait-die), or a conflict always aborts.
    let waits: Bool
    let retries: Int
    /// The delay before a transaction is retried after a lock conflict.
    let retryDelay: UInt64
    let voteTimeout: UInt64
    let checkpointInterval: UInt64
    /// Limits on how long acknowledgements wait to be piggybacked on a vote, and on how many may wait.
    let acknowledgementDelay: UInt64
    let acknowledgementBatch = 512
    /// Limits on the undecided transactions, and on the transactions started since the oldest of them.
    let transactionLimit = 1 << 16
    var spanLimit = 1 << 20
    /// How many outcomes a participant may leave unacknowledged before transactions that need it are refused.
    var unacknowledgedLimit = 1 << 16
    /// The maximum number of outcomes resent at once.
    let resendLimit = 4_096
    let branchLimit = 1 << 17
    /// False if a planted fault releases a participant's locks when it votes.
    var keepsLocks = true
    /// Whether participants force the record of every outcome, and acknowledge it at once in a message of its own.
    var acknowledgesAtOnce = false

    init(_ options: inout OptionReader) {
        let locking = options.choice(
            "locking", default: Locking.waitDie,
            "how lock conflicts are resolved: older transactions wait and younger ones abort, or all abort")
        waits = locking == .waitDie
        retryDelay = options.pace().pause(.milliseconds(2))
        acknowledgementDelay = options.pace().timeout(.milliseconds(20))
        retries = options.integer(
            "retries", 0...1_000, default: 20,
            "how many times the coordinator retries a transaction after lock conflicts")
        voteTimeout = options.timeout(
            "vote-timeout", 10...60_000, default: 1_000,
            "milliseconds the coordinator waits for votes; in-doubt participants ask after a quarter of it")
        let interval = options.integer(
            "checkpoint", 10...10_000_000, default: 10_000,
            "number of log records after which a node writes a checkpoint and truncates the log")
        checkpointInterval = UInt64(interval)
    }

    /// The delay before a participant in doubt asks for the outcome, and before an unacknowledged outcome is resent.
    var inquiryInterval: UInt64 { voteTimeout / 4 }
}

extension TimerID {
    /// Handles overdue transactions.
    static let tick = TimerID(1)
    /// Sends acknowledgements that couldn't be piggybacked on a vote.
    static let acknowledgement = TimerID(2)
    /// Retries transactions after lock conflicts.
    static let retry = TimerID(3)
}
