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

    private let quiet: QuietRepeat
    /// See ``Observations/lengthsOfTrouble``.
    private let lengthsOfTrouble: [UInt64]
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

    init(
        _ quiet: QuietRepeat, lengthsOfTrouble: [UInt64], of load: TrialLoad, on deployment: any Deployment,
        _ interruption: Interruption
    ) {
        self.quiet = quiet
        self.lengthsOfTrouble = lengthsOfTrouble
        self.load = load
        self.deployment = deployment
        self.interruption = interruption
    }

    func hold(before fault: Int) {
        guard quiet.plan.faults.prefix(fault + 1).contains(where: \.threatensState) else { return }
        striking = fault
        guard !areHeld else { return }
        areHeld = true
        guard load.holdUsers() != nil, quiet.plan.faults[fault].threatensState else { return }
        // Later faults may come during an outage, which a long wait would stretch.
        let patience = interruption.patience(nanoseconds: wasQuiet ? 0 : 2 * quiet.plan.timeoutNanoseconds)
        while load.status().drainingUsers > 0, !patience.isOver { Pause.milliseconds(5) }
        if load.status().drainingUsers == 0 { wasQuiet = true }
    }

    func note(_ fault: Fault?) {
        if case .restart(let node)? = fault { restarted.insert(Int(node.rawValue)) }
        if let node = fault?.killedNode { restarted.remove(Int(node.rawValue)) }
    }

    /// Why the faults may have met held locks; nil if they haven't.
    var disturbance: String? {
        if hasOutwaitedCommand { return "a command hadn't ended when the users went on" }
        return wasQuiet ? nil : "some locks were never released"
    }

    /// Is called when all faults that were due have struck.
    func releaseIfDue(beside drill: Drill) {
        guard let fault = striking.take(), !quiet.keepsUsers(after: fault) else { return }
        let next = quiet.plan.faults.dropFirst(fault + 1).first?.cue
        let gap = next.flatMap { $0.event == nil ? $0.delayNanoseconds : nil }
        let struck = quiet.plan.faults[fault]
        let start = MonotonicClock.now()
        if struck.command != nil { waitForCommand(at: fault, drill, nanoseconds: gap ?? Drill.patience) }
        if drill.isBusy {
            // The next fault mustn't come late, since it may end an outage. So the users wait through it.
            guard gap == nil else { return }
            hasOutwaitedCommand = true
        }
        // Half of the remaining time is for grants.
        let left = gap.map { $0 - min($0, MonotonicClock.now() - start) } ?? .max
        if struck.command != nil || struck.form?.isEnding == true { waitForRejoining(nanoseconds: left / 2) }
        release()
    }

    func release() {
        if areHeld { load.releaseUsers() }
        areHeld = false
    }

    /// A command may return before it takes effect. The trial's own window has shown how long that takes.
    private func waitForCommand(at fault: Int, _ drill: Drill, nanoseconds: UInt64) {
        let whole = interruption.patience(nanoseconds: nanoseconds)
        let trouble = interruption.patience(nanoseconds: lengthsOfTrouble.dropFirst(fault).first ?? 0)
        while !whole.isOver, drill.isBusy || !trouble.isOver { Pause.milliseconds(10) }
    }

    private func waitForRejoining(nanoseconds: UInt64) {
        let whole = interruption.patience(nanoseconds: min(Self.longestWait, nanoseconds))
        let isUp = { [deployment] (node: Int) in deployment.abilities.takesConnections?(node) ?? true }
        while !whole.isOver, !restarted.allSatisfy(isUp) { Pause.milliseconds(10) }
        let rest = interruption.patience(nanoseconds: Self.rejoiningNanoseconds)
        while !whole.isOver, !rest.isOver { Pause.milliseconds(10) }
    }
}
