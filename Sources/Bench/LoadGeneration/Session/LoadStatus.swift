import Measurement
import Records

/// The state of some generators.
package struct LoadStatus: Sendable, Codable {
    /// A client that was paused while it held a lock.
    package struct Holder: Sendable, Codable {
        package var client: Int
        package var time: UInt64
    }

    /// The state of no generator.
    package static let empty = LoadStatus()

    package var failure: TrialError?
    /// Why the servers can't take more load, as far as these generators have found.
    package var obstacle: String?
    package var windowStart: UInt64 = 0
    package var windowNanoseconds: UInt64 = 0
    /// The rest of a window that was closed for the judge.
    package var nanosecondsLeft: UInt64 = 0
    package var isIdle = true
    package var isBacklogged = false
    /// The records that judges and journals hold; nil if nothing is judged.
    package var heldRecords: Int?
    /// The operations that have ended in windows, without their follow-ups.
    package var ended: UInt64 = 0
    var issued = 0
    /// The operations that have begun, in windows and outside them.
    package var begun: UInt64 = 0
    /// Those that have begun in windows.
    package var offered: UInt64 = 0
    package var mayHaveWritten = false
    package var serverErrors: [ServerErrorRecord] = []
    /// The servers that no client has turned to; nil without generators.
    var unusedServers: [Int]?
    package var pausedHolder: Holder?
    /// Whether one of the reads after the load stayed unanswered.
    package var lacksFinalState = false
    package var hasFinalReads = false
    /// See ``LoadObservation/endOfRepeatedReads``.
    package var endOfRepeatedReads: UInt64?
    /// Whether a key took no write after the faults.
    package var lacksRewrites = false
    /// The answers that didn't fit their requests, also outside the window.
    package var malformedAnswers = 0
    /// Whether the users know all keys that they may have written.
    package var knowsWrites = true
    /// Whether the next fault should wait for its stake.
    package var isStaking = false
    package var isTestingRecovery = false
    /// The next six are for a ``Blackout``.
    package var isWritingInRow = false
    /// The requests that would reveal its writes that are under way.
    package var witnesses = 0
    package var drainingUsers = 0
    package var blackoutProgress: BlackoutProgress?
    package var blackoutKind: Int?
    package var blackoutWrites: BlackoutWrites?
    /// See ``Stakes/heldAcross``.
    package var heldAcross: Set<Int>?
    /// See ``Stakes/hasLapsed``.
    package var hasLapsedStakes = false
    package var abandonedLocks: AbandonedLockTally?
    /// See ``LockProbe/isServed``.
    package var isProbeServed: Bool?
    package var isCrowdBusy = false
    package var operationsOfCrowd = 0
    package var divergence: String?
    package var unreadNodes: Set<Int> = []
    package var overtime: [String: OvertimeCount] = [:]
    /// See ``FaultTarget/isServing``.
    package var isServing = false
    /// For the next three, see ``DoubtingJudge``.
    package var plansSecondTries = false
    package var noticeOfUndoing: String?
    package var warningOfLateTries: String?
    package var warningOfUntested: String?
    package var hasLoneWriter = false

    package mutating func add(_ other: LoadStatus) {
        (failure, obstacle) = (failure ?? other.failure, obstacle ?? other.obstacle)
        windowStart = max(windowStart, other.windowStart)
        windowNanoseconds = max(windowNanoseconds, other.windowNanoseconds)
        nanosecondsLeft = max(nanosecondsLeft, other.nanosecondsLeft)
        (isIdle, isBacklogged) = (isIdle && other.isIdle, isBacklogged || other.isBacklogged)
        if let held = other.heldRecords { heldRecords = (heldRecords ?? 0) + held }
        pausedHolder = pausedHolder ?? other.pausedHolder
        lacksFinalState = lacksFinalState || other.lacksFinalState
        hasFinalReads = hasFinalReads || other.hasFinalReads
        if let end = other.endOfRepeatedReads { endOfRepeatedReads = max(end, endOfRepeatedReads ?? 0) }
        lacksRewrites = lacksRewrites || other.lacksRewrites
        malformedAnswers += other.malformedAnswers
        knowsWrites = knowsWrites && other.knowsWrites
        isStaking = isStaking || other.isStaking
        isTestingRecovery = isTestingRecovery || other.isTestingRecovery
        isWritingInRow = isWritingInRow || other.isWritingInRow
        witnesses += other.witnesses
        drainingUsers += other.drainingUsers
        blackoutProgress = blackoutProgress ?? other.blackoutProgress
        blackoutKind = blackoutKind ?? other.blackoutKind
        blackoutWrites = blackoutWrites ?? other.blackoutWrites
        isServing = isServing || other.isServing
        heldAcross = heldAcross ?? other.heldAcross
        hasLapsedStakes = hasLapsedStakes || other.hasLapsedStakes
        abandonedLocks = abandonedLocks ?? other.abandonedLocks
        isProbeServed = isProbeServed ?? other.isProbeServed
        isCrowdBusy = isCrowdBusy || other.isCrowdBusy
        operationsOfCrowd += other.operationsOfCrowd
        divergence = divergence ?? other.divergence
        unreadNodes.formUnion(other.unreadNodes)
        plansSecondTries = plansSecondTries || other.plansSecondTries
        noticeOfUndoing = noticeOfUndoing ?? other.noticeOfUndoing
        warningOfLateTries = warningOfLateTries ?? other.warningOfLateTries
        warningOfUntested = warningOfUntested ?? other.warningOfUntested
        hasLoneWriter = hasLoneWriter || other.hasLoneWriter
        overtime.merge(other.overtime) { $0.adding($1) }
        ended += other.ended
        issued += other.issued
        begun += other.begun
        offered += other.offered
        mayHaveWritten = mayHaveWritten || other.mayHaveWritten
        serverErrors =
            serverErrors.isEmpty ? other.serverErrors : ServerErrorRecord.joined(serverErrors + other.serverErrors)
        if let unused = other.unusedServers { unusedServers = (unusedServers ?? unused).filter(unused.contains) }
    }

    /// A warning for each setting that didn't have the effect that it asks for, once the load has ended.
    package func unmetSettings(of plan: PlannedTrial) -> [String] {
        var warnings: [String] = []
        if let wanted = plan.requests, issued < wanted {
            warnings.append("the window ended after \(issued) of \(wanted) requests; raise --duration to measure all")
        }
        let unused = (unusedServers ?? []).filter(plan.connect.indices.contains).map { plan.connect[$0] }
        if !unused.isEmpty {
            warnings.append(
                "\(unused.joined(separator: ", ")) got no load: the addresses of --connect are the nodes of one "
                    + "system, and its clients turned only to the others")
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
        if plan.subject.sharesServers, plan.isDurabilityUnknown == true, plan.durability != .memory {
            warnings.append(
                "--durability has no effect: it can't be set on servers that run elsewhere, nor checked here")
        }
        return warnings
    }
}

extension LoadSession {
    package var status: LoadStatus {
        load.recorder.endBurst()
        let recorder = load.recorder
        let unreadAnswers = driver.errors.unreadAnswers + (rivals?.driver.errors.unreadAnswers ?? 0)
        return LoadStatus(
            failure: failure, windowStart: recorder.windowStart, windowNanoseconds: recorder.windowNanoseconds,
            nanosecondsLeft: nanosecondsLeft, isIdle: load.isIdle, isBacklogged: load.open.isBacklogged,
            heldRecords: recording == .own ? history.heldRecords : recording == .packed ? journal.count : nil,
            ended: recorder.kinds.reduce(0) { $0 + ($1.isFollowUp ? 0 : $1.completedInWindow) },
            issued: load.issued, begun: load.users.reduce(0) { $0 + UInt64($1.operations) },
            offered: recorder.account.offered, mayHaveWritten: load.mayHaveWritten, serverErrors: serverErrors,
            unusedServers: driver.unusedServers, pausedHolder: pausedHolder,
            lacksFinalState: phase == .ended && (lacksFinalReads || (scripts.lacksAnswers && !lacksRewrites)),
            hasFinalReads: hasFinalReads, endOfRepeatedReads: endOfRepeatedReads,
            lacksRewrites: lacksRewrites || recovery.hasStuckKey,
            malformedAnswers: malformedAnswers + unreadAnswers,
            knowsWrites: service.knowsWrites,
            isStaking: stakes?.isPlacing(at: MonotonicClock.now()) == true,
            isTestingRecovery: recovery.isRunning && phase == .rest,
            isWritingInRow: blackout?.row != nil, witnesses: blackout?.allWitnesses.count ?? 0,
            drainingUsers: drainingUsers,
            blackoutProgress: blackout?.progress, blackoutKind: blackout?.kind, blackoutWrites: blackoutWrites,
            heldAcross: stakes?.heldAcross, hasLapsedStakes: stakes?.hasLapsed == true,
            abandonedLocks: tallyOfLeases, isProbeServed: lockProbe?.isServed,
            isCrowdBusy: lockCrowd?.isBusy == true, operationsOfCrowd: lockCrowd?.operations ?? 0,
            divergence: divergence,
            unreadNodes: unreadNodes,
            overtime: recorder.overtime ?? [:],
            isServing: recorder.availability?.isServing == true,
            plansSecondTries: phase == .rest && sendsSecondTries && service.doubtingJudge != nil,
            noticeOfUndoing: hasTriesToUndo ? service.doubtingJudge?.noticeOfUndoing(during: service.latestTries) : nil,
            warningOfLateTries: phase == .ended ? service.doubtingJudge?.warningOfLateTries : nil,
            warningOfUntested: phase == .ended ? service.doubtingJudge?.warningOfUntested : nil,
            hasLoneWriter: hasLoneWriter)
    }
}
