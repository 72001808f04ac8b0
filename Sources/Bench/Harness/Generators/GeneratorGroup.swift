import Dispatch
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import Synchronization
import Workload

/// The generators of a trial in one process, each on a loop of its own, and the history that they share.
package final class GeneratorGroup: @unchecked Sendable {  // `watch` is behind a lock, and the rest is constant
    package let sessions: [LoadSession]
    private let plan: PlannedTrial
    private let servers: any Deployment
    private let watch: Mutex<ProcessWatch>
    private let interruption = Interruption()
    private let probe: SpeedProbe
    private let removal: RemovalProgress

    /// The history that this process judges; nil without generators.
    package var history: TrialHistory? { sessions.first?.history }

    /// Connects the clients.
    ///
    /// - Parameter onPhase: called on a generator's loop with its number.
    package init(
        _ system: ResolvedSystem, _ plan: PlannedTrial, generators: Range<Int>, on servers: any Deployment,
        preferred: NodeID, trace: ArrivalTrace?, earlier: LoadFigures.Continuation,
        removal: RemovalProgress = RemovalProgress { _ in },
        onPhase: @escaping @Sendable (_ generator: Int, LoadPhase) -> Void
    ) throws {
        var sessions: [LoadSession] = []
        let probe = SpeedProbe()
        self.probe = probe
        do {
            for generator in generators {
                var seat = LoadSeat(plan, generator: generator)
                (seat.trace, seat.history, seat.earlier) = (trace, sessions.first?.history, earlier)
                let session = try system.makeSession(seat, try DriverSettings(of: seat, on: servers, preferred))
                session.onPhase = { phase, _ in onPhase(generator, phase) }
                sessions.append(session)
            }
            // Poll the nodes often, to measure how long they were stopped.
            watch = Mutex(
                try ProcessWatch(sessions.map(\.loop), isRank: plan.ranks != nil) {
                    try StandstillWatch {
                        _ = servers.incidents()
                        probe.beat()
                    }
                })
        } catch {
            for session in sessions { session.close() }
            throw error
        }
        (self.sessions, self.plan, self.servers, self.removal) = (sessions, plan, servers, removal)
    }

    /// Carries out an order whose times are this host's.
    package func perform(_ order: LoadOrder) throws -> LoadReply {
        switch order {
        case .begin: for session in sessions { session.begin() }
        case .take(let turn, let start, let bound):
            for session in sessions { session.take(turn, at: start, bound: bound) }
        case .pause(let time): for session in sessions { session.pause(at: time) }
        case .interrupt:
            interruption.request()
            for session in sessions { session.interrupt() }
        case .stake(let fault): for session in sessions(first: true) { session.stake(before: fault) }
        case .probeLock(let client): for session in sessions(first: true) { session.probeLock(by: client) }
        case .gatherLocks(let count, let nanoseconds):
            for session in sessions(first: true) { session.gatherLocks(count, within: nanoseconds) }
        case .disperseLocks: for session in sessions(first: true) { session.disperseLocks() }
        case .testRecovery(let isWide): for session in sessions(first: true) { session.testRecovery(isWide: isWide) }
        case .startBusyHolders: for session in sessions(first: true) { session.startBusyHolders() }
        case .stopBusyHolders: for session in sessions(first: true) { session.stopBusyHolders() }
        case .abandonLastLocks: for session in sessions(first: true) { session.abandonLastLocks() }
        case .testLeases: for session in sessions(first: true) { session.testLeases() }
        case .startIdleHolders: for session in sessions(first: true) { session.startIdleHolders() }
        case .startLastingHolders: for session in sessions(first: true) { session.startLastingHolders() }
        case .startPatientHolders(let count):
            for session in sessions(first: true) { session.startPatientHolders(count: count) }
        case .testFailingRivals(let step): for session in sessions(first: true) { session.testFailingRivals(step) }
        case .releaseIdleHolders: for session in sessions(first: true) { session.releaseIdleHolders() }
        case .abandonIdleHolders: for session in sessions(first: true) { session.abandonIdleHolders() }
        case .awaitRenewals(let percent):
            for session in sessions(first: true) { session.awaitRenewals(percent: percent) }
        case .startHoldersForPause: for session in sessions(first: true) { session.startHoldersForPause() }
        case .succeedPausedHolders: for session in sessions(first: true) { session.succeedPausedHolders() }
        case .challengeSuccessors: for session in sessions(first: true) { session.challengeSuccessors() }
        case .beginBlackout: for session in sessions { session.beginBlackout() }
        case .writeInBlackout(let role): for session in sessions(first: true) { session.writeInBlackout(role) }
        case .writeInRow(let row): for session in sessions(first: true) { session.write(row) }
        case .exposeWrites: for session in sessions(first: true) { session.exposeWrites() }
        case .sendWitnesses: for session in sessions(first: true) { session.sendWitnesses() }
        case .endBlackout: for session in sessions { session.endBlackout() }
        case .holdUsersUntilRead: for session in sessions { session.holdUsersUntilRead() }
        case .readLatestWrites: for session in sessions { session.readLatestWrites() }
        case .touchWritesInDoubt: for session in sessions(first: true) { session.touchWritesInDoubt() }
        case .strike(let text): for session in sessions { session.strike(try Fault(parsing: text)) }
        case .noteDeath: for session in sessions(first: true) { session.noteDeath() }
        case .restStakes: for session in sessions(first: true) { session.restStakes() }
        case .beginPeriod(let text): for session in sessions { session.beginPeriod(since: text) }
        case .noteEndOfCommands: for session in sessions { session.noteEndOfCommands() }
        case .pauseHolder: for session in sessions(first: true) { session.pauseHolder() }
        case .reconnect: for session in sessions { session.reconnect() }
        case .surround(let isOn): for session in sessions { session.surround(isOn) }
        case .mark(let isStart):
            probe.set(isOn: isStart)
            watch.withLock { isStart ? $0.begin() : $0.end() }
        case .status: return LoadReply(status: status())
        case .progress: return LoadReply(progress: sessions.map { $0.progress() }.joined { $0.add($1) })
        case .readPins: readPins()
        case .settle(let budget):
            _ = StoppableWork.result(interruption) { [history] in history?.settle(budgetNanoseconds: budget) }
        case .discardHistory: discardHistory()
        case .finish(let first, let insists):
            // A loss of power and a repeat need many keys and accounts.
            let isHurried = plan.followsEvents && !plan.losesPower && !plan.isQuietRepeat
            let limit = UInt64.seconds(isHurried ? 90 : 600)
            for session in sessions(first: first) { session.finish(insisting: insists, within: limit) }
        case .figures: return LoadReply(report: report())
        case .judge(let budget):
            let finished = history.map { history in history.exclusively { history.finished() } } ?? .none
            return LoadReply(judgement: HistoryJudgement(finished, of: plan, budgetNanoseconds: budget, interruption))
        case .stopClients: for session in sessions { session.loop.ask { session.stopClients() } }
        case .removeWrites(let first, let ownOnly):
            return LoadReply(leftOver: sessions(first: first).flatMap { $0.removeWrites(ownOnly: ownOnly, removal) })
        case .sendHistory, .takeHistory: preconditionFailure("a rank's service carries histories")
        }
        return LoadReply()
    }

    /// Closes the connections. Nothing of the generators runs afterwards.
    package func close() {
        interruption.request()
        for session in sessions { session.close() }
    }

    /// The trial's first generator if it is here, or all others.
    private func sessions(first: Bool) -> [LoadSession] { sessions.filter { ($0.share.generator == 0) == first } }

    private func status() -> LoadStatus {
        var status =
            sessions.map { session in session.loop.ask { session.status } }.joined { $0.add($1) } ?? LoadStatus.empty
        if let history, history.ownLoop == nil, let held = history.exclusively({ history.heldRecords }) {
            status.heldRecords = held + (status.heldRecords ?? 0)
        }
        // The trial asks its own deployment itself.
        if plan.ranks != nil { do { try servers.check(after: nil) } catch { status.obstacle = "\(error)" } }
        return status
    }

    /// Reads the keys that the judge needs before it settles, unless a stop is requested meanwhile.
    private func readPins() {
        for session in sessions(first: true) {
            let isRead = DispatchSemaphore(value: 0)
            session.readPins { isRead.signal() }
            while isRead.wait(timeout: .now() + .milliseconds(50)) == .timedOut {
                if interruption.isRequested { return session.leavePins() }
            }
        }
    }

    private func discardHistory() {
        for session in sessions {
            session.loop.ask {
                session.recording = .off
                _ = session.journal.removeAll()
            }
        }
        history?.exclusively { history?.giveUp() }
    }

    private func report() -> LoadReport {
        var report = LoadReport(use: watch.withLock { $0.use })
        report.use.speeds = probe.speeds
        for session in sessions {
            let (recorder, lateness) = session.loop.queue.sync { (session.recorder, session.lateness) }
            let figures = recorder.figures(firstClient: session.share.clients.lowerBound)
            if report.figures?.add(figures) == nil { report.figures = figures }
            if var ledger = recorder.availability {
                let own = AvailabilityFigures(
                    records: ledger.records(windowEnd: recorder.windowEnd), silences: ledger.silences,
                    kinds: ledger.silencesByKind)
                if report.availability?.add(own) == nil { report.availability = own }
            }
            report.partialOutages += recorder.partialOutages
            if var own = recorder.silences {
                own.end()
                if report.silences?.add(own) == nil { report.silences = own }
            }
            guard !session.share.isWhole else { continue }
            report.latenessNanoseconds = max(report.latenessNanoseconds ?? 0, lateness.longest)
            // A generator that begins after the window has begun leaves a gap in the load, as a stopped one does.
            report.use.stoppedNanoseconds = report.use.stoppedNanoseconds.map { max($0, lateness.inWindows) }
        }
        return report
    }
}

extension DriverSettings {
    /// The settings for a generator's driver, on a new loop.
    fileprivate init(of seat: LoadSeat, on servers: any Deployment, _ preferred: NodeID) throws {
        let (plan, own) = (seat.plan, seat.share.clients)
        self.init(loop: try EventLoop(label: "coordbench.load"), addresses: servers.addresses)
        (self.preferred, firstClient, clients) = (preferred, own.lowerBound, own.count)
        (timeoutNanoseconds, distrustsErrors) = (plan.timeoutNanoseconds, plan.subject.sharesServers)
        (keyPrefix, seed, inFlight, access) = (plan.workload.keyPrefix, plan.seed, plan.inFlight, servers.access)
    }
}

extension Array {
    /// Folds all elements into the first; nil if the array is empty.
    func joined(_ add: (inout Element, Element) -> Void) -> Element? {
        guard let first else { return nil }
        return dropFirst().reduce(into: first, add)
    }
}
