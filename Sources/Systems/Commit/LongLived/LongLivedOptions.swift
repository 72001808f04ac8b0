import ProtocolKit

/// The options of all protocols of long-lived transactions; times in nanoseconds.
struct LongLivedOptions: Sendable {
    /// How long to wait for participants before rolling back a transaction, if that is still possible.
    let patience: UInt64
    let checkpointInterval: UInt64
    let fault: LongLivedFault?
    /// Limits on the transactions in progress at a node, and on the numbers assigned since the oldest of them.
    var transactionLimit = 1 << 16
    var spanLimit = 1 << 20
    /// The maximum number of transactions whose requests are resent at once.
    let resendLimit = 4_096

    /// Declares the options, and a protocol's planted faults.
    init(_ options: inout OptionReader, faults: [LongLivedFault]) {
        patience = options.timeout(
            "step-timeout", 10...60_000, default: 1_000,
            "milliseconds to wait for participants before a rollback; requests are resent after a "
                + "quarter of it")
        let interval = options.integer(
            "checkpoint", 10...10_000_000, default: 10_000,
            "number of log records after which a node writes a checkpoint and truncates the log")
        checkpointInterval = UInt64(interval)
        fault = options.plantedFault(among: faults)
    }

    /// How long an answer may take before a participant is asked again.
    var firstDelay: UInt64 { patience / 4 }

    /// The delay before the next resend. It doubles with each attempt, up to twice ``patience``.
    func delay(after attempts: Int) -> UInt64 { firstDelay << UInt64(min(attempts, 3)) }
}

/// Planted faults of sagas, TCC and the outbox, for tests of the checkers.
enum LongLivedFault: String, PlantedFault {
    case forgetBegin = "forget-begin: the transaction's record is durable before participants are asked"
    case forgetStep = "forget-step: a participant's log record is durable before it answers"
    case skipCompensation = "skip-compensation: every step that was done is compensated, the first too"
    case repeatCompensation = "repeat-compensation: a participant compensates a step once"
    case compensateAtOnce =
        "compensate-at-once: all steps are compensated at the same time, not in the reverse order of their execution"
    case refuseEmptyCancel = "refuse-empty-cancel: a participant accepts a cancel whose try hasn't arrived"
    case acceptLateTry = "accept-late-try: a participant refuses a try that comes after its cancel"
    case forgetMessage = "forget-message: a message is in the record of the local transaction that sends it"
    case consumeTwice = "consume-twice: a receiver executes a message once"
}
