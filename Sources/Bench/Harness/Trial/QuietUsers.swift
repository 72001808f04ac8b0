import Deployments
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

/// Lets the users of a ``QuietRepeat`` release their locks and wait around each fault, in place of its stakes.
final class QuietUsers {
    /// How long a node that is back gets to fetch its state, once it takes connections.
    private static let rejoiningNanoseconds = UInt64.seconds(1)
    private static let longestWait = UInt64.seconds(10)
    /// How long the last grant before a fault may take, and the first one after it.
    private static let grantNanoseconds = (last: UInt64.milliseconds(250), first: UInt64.seconds(5))

    let probe: QuietProbe
    var commandWatch: CommandWatch?
    private let quiet: QuietRepeat
    /// The time from the last fault to the end of the trial's own window.
    private let tailNanoseconds: UInt64
    /// The outage that the commands must cause again; nil once they have. A stale process ID may make them miss.
    private var awaitedOutage: CommandOutage?
    private let load: TrialLoad
    private let deployment: any Deployment
    private let interruption: Interruption
    /// The place of the latest fault, while the users wait for it to strike.
    private var striking: Int?
    private var areHeld = false
    /// The nodes that run again.
    private var restarted: Set<Int> = []
    /// Whether a fault that threatens the state has struck while no lock was held.
    private var wasQuiet = false
    private var hasOutwaitedCommand = false
    private var hasWarned = false
    private var endOfCrowd: QuietCrowd.End?

    /// - Parameter first: the observations of the trial's own window.
    init(
        _ quiet: QuietRepeat, after first: Observations, of load: TrialLoad, on deployment: any Deployment,
        _ interruption: Interruption
    ) {
        self.quiet = quiet
        let window = first.measured.windowNanoseconds
        tailNanoseconds = window - min(window, first.faults.last?.afterNanoseconds ?? 0)
        // A grant between two faults may repair a counter.
        awaitedOutage = quiet.span == .eachFault ? first.commandOutage : nil
        self.load = load
        self.deployment = deployment
        self.interruption = interruption
        probe = QuietProbe(of: load, nodes: quiet.plan.nodes, interruption)
    }

    /// Why the faults may have met held locks, or have missed; nil if they haven't.
    var disturbance: String? {
        if hasOutwaitedCommand { return "a command hadn't ended when the users went on" }
        if awaitedOutage != nil {
            return "the commands caused no outage, although they had in the window; "
                + "make them find the leader and its process each time"
        }
        return wasQuiet && endOfCrowd != .stillHeld ? nil : "some locks were never released"
    }

    /// What a pass leaves out, with a comma and the reason.
    var untested: String? {
        endOfCrowd == .outOfTime ? "a crash after a snapshot without the last token, because none came in time" : nil
    }

    func hold(before fault: Int) {
        guard quiet.plan.faults.prefix(fault + 1).contains(where: \.threatensState) else { return }
        striking = fault
        guard !areHeld else { return }
        areHeld = true
        load.restUsers()
        guard quiet.plan.faults[fault].threatensState else { return }
        // Later faults may come during an outage, which a long wait would stretch.
        let isFirst = !wasQuiet
        let longest = isFirst ? 2 * quiet.plan.timeoutNanoseconds : 0
        let patience = interruption.patience(nanoseconds: longest)
        while load.status().drainingUsers > 0, !patience.isOver { Pause.milliseconds(5) }
        guard load.status().drainingUsers == 0 else { return }
        wasQuiet = true
        // A counter that is only one too low gives this lock its token again.
        guard isFirst || load.status().isServing else { return }
        let grant = { [probe] in probe.insist(until: MonotonicClock.now() + max(longest, Self.grantNanoseconds.last)) }
        if isFirst, quiet.crowd > 0 {
            let folders = deployment.abilities.memberFiles.map(\.data)
            let crowd = QuietCrowd(quiet: quiet, load: load, folders: folders, interruption: interruption)
            endOfCrowd = crowd.run(around: grant)
        } else {
            grant()
        }
        let idleness = interruption.patience(nanoseconds: isFirst ? quiet.idleNanoseconds : 0)
        while !idleness.isOver { Pause.milliseconds(10) }
    }

    func note(_ fault: Fault?) {
        if case .restart(let node)? = fault { restarted.insert(Int(node.rawValue)) }
        if let node = fault?.killedNode { restarted.remove(Int(node.rawValue)) }
    }

    /// Is called when all faults that were due have struck.
    func releaseIfDue(beside drill: Drill) {
        guard let fault = striking.take(), !quiet.keepsUsers(after: fault) else { return }
        let struck = quiet.plan.faults[fault]
        let next = quiet.plan.faults.dropFirst(fault + 1).first?.cue
        let gap = next.flatMap { $0.event == nil ? $0.delayNanoseconds : nil }
        let end = MonotonicClock.now() + (gap ?? Drill.patience)
        // A command may take effect long after it has returned.
        let least = next == nil ? tailNanoseconds : (gap ?? 0) / 2
        wait(for: drill, afterCommand: struck.command != nil, atLeast: struck.command == nil ? 0 : least, until: end)
        if drill.isBusy {
            // The next fault mustn't come late, since it may end an outage. So the users wait through it.
            guard gap == nil else { return }
            hasOutwaitedCommand = true
        }
        // Half of the remaining time is for the users' grants.
        let now = MonotonicClock.now()
        let latest = now + min(Self.longestWait, gap == nil ? .max : (end - min(end, now)) / 2)
        // The first grant matters only to a counter.
        guard !quiet.plan.hasBusyHolders else { return release() }
        let isRecovery = struck.command != nil || struck.form?.isEnding == true
        if isRecovery { waitForRejoining(until: latest) }
        if isRecovery || (struck.form?.killedNode != nil && next?.event == nil) {
            probe.insist(until: min(latest, MonotonicClock.now() + Self.grantNanoseconds.first))
        }
        release()
    }

    func release() {
        if areHeld { load.releaseUsers() }
        areHeld = false
    }

    private func wait(for drill: Drill, afterCommand: Bool, atLeast nanoseconds: UInt64, until end: UInt64) {
        let awaited = afterCommand ? awaitedOutage : nil
        let expected = awaited.map { $0.delayNanoseconds + min($0.nanoseconds, Self.rejoiningNanoseconds) }
        let least = interruption.patience(nanoseconds: max(nanoseconds, expected ?? 0))
        let isWaiting = { [self] in
            warnOfFailure(in: drill)
            // While a long command runs, a server may close the connections for being idle.
            commandWatch?.look(isBusy: false)
            return drill.isBusy || !least.isOver
        }
        if let awaited, probe.finds(awaited, while: isWaiting, until: end) { awaitedOutage = nil }
        while isWaiting(), MonotonicClock.now() < end, !interruption.isRequested { Pause.milliseconds(10) }
    }

    /// The repeat may wait minutes for service that such a command should have brought back.
    private func warnOfFailure(in drill: Drill) {
        guard quiet.plan.isDrill, !hasWarned, drill.hasFailure else { return }
        hasWarned = true
        interruption.warn("a command has failed in the repeat, so see to your servers")
    }

    private func waitForRejoining(until end: UInt64) {
        let whole = interruption.patience(nanoseconds: end - min(end, MonotonicClock.now()))
        let isUp = { [deployment] (node: Int) in deployment.abilities.takesConnections?(node) ?? true }
        while !whole.isOver, !restarted.allSatisfy(isUp) { Pause.milliseconds(10) }
        let left = end - min(end, MonotonicClock.now())
        // The first grant needs time too.
        let rest = interruption.patience(nanoseconds: min(Self.rejoiningNanoseconds, left / 4 * 3))
        while !rest.isOver { Pause.milliseconds(10) }
    }
}
