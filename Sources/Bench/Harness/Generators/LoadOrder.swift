import LoadGeneration
import ProtocolKit
import Records
import Verification

/// An order of a trial to a process that makes load. Times are those of the trial's own clock.
package enum LoadOrder: Sendable, Codable {
    case begin
    /// - Parameter bound: for a generator that is the only one, and looks after its history by itself.
    case take(LoadTurn, start: UInt64?, bound: HistoryBound?)
    case pause(at: UInt64)
    case interrupt
    /// Puts the promise at stake in the fault with this position in the plan.
    case stake(before: Int)
    case probeLock(client: Int)
    /// The next two are for a ``LockCrowd``.
    case gatherLocks(count: Int, nanoseconds: UInt64)
    case disperseLocks
    case testRecovery(isWide: Bool)
    case startBusyHolders
    case stopBusyHolders
    case abandonLastLocks
    case testLeases
    case startIdleHolders
    case startLastingHolders
    case startPatientHolders(count: Int)
    case testFailingRivals(FailingRivals.Step)
    case releaseIdleHolders
    case abandonIdleHolders
    case awaitRenewals(percent: UInt64)
    case startHoldersForPause
    case succeedPausedHolders
    case challengeSuccessors
    /// The next eight are for the time in which all nodes are about to lose power.
    case beginBlackout
    case writeInBlackout(BlackoutRole)
    case writeInRow(WriteRow)
    case exposeWrites
    case sendWitnesses
    case endBlackout
    case holdUsersUntilRead
    case readLatestWrites
    case touchWritesInDoubt
    /// A fault, as text.
    case strike(String)
    /// The kill of a node, which was the latest strike, is complete.
    case noteDeath
    case restStakes
    /// A user's command has been started; the text is its fault's.
    case beginPeriod(String)
    /// None of the user's commands runs any more.
    case noteEndOfCommands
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
    case finish(first: Bool, insists: Bool)
    case figures
    case judge(budgetNanoseconds: UInt64)
    case stopClients
    /// Lets the first generator delete keys, or all others.
    case removeWrites(first: Bool, ownOnly: Bool)
}

/// The answer to a ``LoadOrder``. An order sets one field at most.
package struct LoadReply: Sendable, Codable {
    var status: LoadStatus?
    var progress: ProgressFigures?
    package var report: LoadReport?
    package var clock: ClockReport?
    var judgement: HistoryJudgement?
    /// Shell commands that print the deletions left over.
    var leftOver: [String]?

    package static let empty = LoadReply()
}

/// The measurements of one process in a trial.
package struct LoadReport: Sendable, Codable {
    /// Nil for a process that only hosts nodes.
    var figures: LoadFigures?
    var availability: AvailabilityFigures?
    /// The times without service in a trial without faults.
    var silences: Silences?
    var partialOutages: [OutageRecord] = []
    var use: ProcessUse
    /// The most by which a generator began a turn late.
    var latenessNanoseconds: UInt64?
    /// The findings of an outside system's drivers.
    package var verdicts: [JudgedProperty] = []
    package var serverSettings: [String] = []
    package var warnings: [String] = []
}
