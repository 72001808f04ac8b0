import ProtocolKit
import Records
import Verification

/// What a trial tells a process that makes load. Times are those of the trial's own clock.
enum LoadOrder: Sendable, Codable {
    case begin
    /// - Parameter bound: for a generator that is the only one, and looks after its history by itself.
    case take(LoadTurn, start: UInt64?, bound: HistoryBound?)
    case pause(at: UInt64)
    case interrupt
    /// A fault, as text.
    case strike(String)
    /// Lets the first generator pause its next client that goes on with a lock.
    case pauseHolder
    case reconnect
    /// Switches the slow links of our own clients on or off.
    case surround(Bool)
    /// Reads the process's use of resources, at the start of a window or at its end.
    case mark(isStart: Bool)
    case status
    case progress
    case readPins
    /// Sends the journals to the ranks that judge.
    case sendHistory
    /// The message's body has a part of another rank's journal.
    case takeHistory
    case settle(budgetNanoseconds: UInt64)
    case discardHistory
    /// Ends the first generator, or all others.
    case finish(first: Bool)
    case figures
    case judge(budgetNanoseconds: UInt64)
    case stopClients
    /// Lets the first generator delete keys, or all others.
    case removeWrites(first: Bool)
}

/// The answer to a ``LoadOrder``. An order sets one field at most.
struct LoadReply: Sendable, Codable {
    var status: LoadStatus?
    var progress: ProgressFigures?
    var report: LoadReport?
    var clock: ClockReport?
    var judgement: HistoryJudgement?
    /// Shell commands that print the deletions left over.
    var leftOver: [String]?
}

/// The state of some generators.
struct LoadStatus: Sendable, Codable {
    /// A client that was paused while it held a lock.
    struct Holder: Sendable, Codable {
        var client: Int
        var time: UInt64
    }

    var failure: TrialError?
    /// Why the servers can't take more load, as far as these generators have found.
    var obstacle: String?
    var windowStart: UInt64 = 0
    var windowNanoseconds: UInt64 = 0
    /// The rest of a window that was closed for the judge.
    var nanosecondsLeft: UInt64 = 0
    var isIdle = true
    var isBacklogged = false
    /// The records that judges and journals hold; nil if nothing is judged.
    var heldRecords: Int?
    /// The operations that have ended in windows, without their follow-ups.
    var ended: UInt64 = 0
    var issued = 0
    var mayHaveWritten = false
    var serverErrors: [ServerErrorRecord] = []
    /// The servers that no client has turned to; nil without generators.
    var unusedServers: [Int]?
    var pausedHolder: Holder?
    /// Whether the load has ended with reads of which none was answered.
    var lacksFinalState = false

    mutating func add(_ other: LoadStatus) {
        (failure, obstacle) = (failure ?? other.failure, obstacle ?? other.obstacle)
        windowStart = max(windowStart, other.windowStart)
        windowNanoseconds = max(windowNanoseconds, other.windowNanoseconds)
        nanosecondsLeft = max(nanosecondsLeft, other.nanosecondsLeft)
        (isIdle, isBacklogged) = (isIdle && other.isIdle, isBacklogged || other.isBacklogged)
        if let held = other.heldRecords { heldRecords = (heldRecords ?? 0) + held }
        pausedHolder = pausedHolder ?? other.pausedHolder
        lacksFinalState = lacksFinalState || other.lacksFinalState
        ended += other.ended
        issued += other.issued
        mayHaveWritten = mayHaveWritten || other.mayHaveWritten
        serverErrors =
            serverErrors.isEmpty ? other.serverErrors : ServerErrorRecord.joined(serverErrors + other.serverErrors)
        if let unused = other.unusedServers { unusedServers = (unusedServers ?? unused).filter(unused.contains) }
    }

    /// A warning for each setting that didn't have the effect that it asks for, once the load has ended.
    func unmetSettings(of plan: PlannedTrial) -> [String] {
        var warnings: [String] = []
        if let wanted = plan.requests, issued < wanted {
            warnings.append("the window ended after \(issued) of \(wanted) requests; raise --duration to measure all")
        }
        let unused = (unusedServers ?? []).filter(plan.connect.indices.contains).map { plan.connect[$0] }
        if !unused.isEmpty {
            warnings.append(
                "\(unused.joined(separator: ", ")) got no load: the addresses of --connect are the nodes of one "
                    + "system, and its clients needed only the others")
        }
        if plan.generators > 1, plan.requests != nil, plan.population != nil {
            warnings.append(
                "each generator makes its share of --requests, so fast groups of clients stop before slow ones; use --duration"
            )
        }
        if plan.generators > 1, !plan.isClosedLoop,
            plan.faults.contains(where: { $0.separatedClients?.isEmpty == false })
        {
            warnings.append(
                "arrivals wait only for the users of their own generator, so what each side of the partition was served "
                    + "depends on the number of generators")
        }
        if plan.isDurabilityUnknown == true, plan.durability != .memory {
            warnings.append(
                "--durability has no effect: it can't be set on servers that run elsewhere, nor checked here")
        }
        return warnings
    }
}

/// What one process has measured in a trial.
struct LoadReport: Sendable, Codable {
    /// Nil for a process that only hosts nodes.
    var figures: LoadFigures?
    var availability: AvailabilityFigures?
    var use: ProcessUse
    /// The most by which a generator began a turn late.
    var latenessNanoseconds: UInt64?
    /// What the drivers of an outside system have found.
    var verdicts: [JudgedProperty] = []
    var serverSettings: [String] = []
    var warnings: [String] = []
}

/// How far the times of a rank's operations were moved for judging.
struct ClockReport: Sendable, Codable {
    var longestNanoseconds: UInt64 = 0
    var sumNanoseconds: UInt64 = 0
    var count: UInt64 = 0
    /// Whether the clock has drifted more than is assumed, so that nothing was sent.
    var isContradicted = false
    /// What the rank has found in its own operations, by its own clock.
    var violations: [JudgedProperty] = []

    var meanNanoseconds: UInt64 { sumNanoseconds / max(1, count) }
}
