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
    private let load: TrialLoad
    private let deployment: any Deployment
    private let interruption: Interruption
    /// The place of the latest fault, while the users wait for it to strike.
    private var striking: Int?
    private var areHeld = false
    /// The nodes that run again.
    private var restarted: Set<Int> = []
    /// Whether a fault that threatens the state has struck while no lock was held.
    private(set) var wasQuiet = false

    init(_ quiet: QuietRepeat, of load: TrialLoad, on deployment: any Deployment, _ interruption: Interruption) {
        self.quiet = quiet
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

    /// Is called when all faults that were due have struck.
    func releaseIfDue(beside drill: Drill) {
        guard let fault = striking.take(), !quiet.keepsUsers(after: fault) else { return }
        // A command, or a node that is back, takes effect only later.
        let struck = quiet.plan.faults[fault]
        if struck.command != nil || struck.form?.isEnding == true { waitForEffect(of: fault, drill) }
        release()
    }

    func release() {
        if areHeld { load.releaseUsers() }
        areHeld = false
    }

    /// Leaves half of the time until the next fault for grants.
    private func waitForEffect(of fault: Int, _ drill: Drill) {
        let next = quiet.plan.faults.dropFirst(fault + 1).first?.cue
        let gap = next.flatMap { $0.event == nil ? $0.delayNanoseconds : nil }
        let whole = interruption.patience(nanoseconds: min(Self.longestWait, (gap ?? .max) / 2))
        let isUp = { [deployment] (node: Int) in deployment.abilities.takesConnections?(node) ?? true }
        while !whole.isOver, drill.isBusy || !restarted.allSatisfy(isUp) { Pause.milliseconds(10) }
        let rest = interruption.patience(nanoseconds: Self.rejoiningNanoseconds)
        while !whole.isOver, !rest.isOver { Pause.milliseconds(10) }
    }
}
