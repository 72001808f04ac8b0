import Deployments
import LoadGeneration
import Measurement
import ProtocolKit
import Records

/// A cluster on sockets and its load, as the target of faults.
struct DeployedTarget: FaultTarget {
    let deployment: any Deployment
    /// Waits at most until a time, and returns whether the window has ended.
    let waitForEnd: (_ until: UInt64) -> Bool
    /// Waits until a client that holds a lock has been paused; nil if the window ends first.
    let pauseHolder: () -> LoadStatus.Holder?
    var stake: (_ fault: Int) -> Void
    /// Is called when all faults that were due have struck.
    var afterStrikes: () -> Void = {}
    var letUsersWait: (Bool) -> Void = { _ in }
    var touchWritesInDoubt: () -> Void = {}
    var load: (any BlackoutLoad)?
    var lossRole = LossRole.planned
    let hasServedWrite: () -> Bool
    let endWindow: () -> Void
    let drill: Drill
    var commandWatch: CommandWatch?
    /// Is called when a node has been killed.
    var afterDeath: () -> Void = {}
    /// Applies a fault to the clients. A command has only its text.
    var strike: (_ text: String, Fault?) -> Void

    /// Runs a schedule until the window ends. Then ends cuts and pauses, so that the judge can read the final state.
    func run(_ schedule: consuming FaultSchedule) -> FaultSchedule {
        while !schedule.isComplete {
            if schedule.awaitsHolder {
                guard let holder = pauseHolder() else { break }
                schedule.advance(self, holder: (holder.client, holder.time))
            } else {
                guard !waitForEnd(min(schedule.nextTime(after: now), commandWatch?.nextLook ?? .max)) else { break }
                commandWatch?.look(isBusy: drill.isBusy)
                schedule.advance(self)
            }
            afterStrikes()
        }
        if schedule.isComplete { endWindow() }
        while !waitForEnd(.max) {}
        if !drill.isInterrupted {
            var afterWindow = self
            afterWindow.strike = { _, _ in }
            schedule.runOverdueCommands(afterWindow)
        }
        let armed = schedule.end(self)
        try? deployment.apply(.heal)
        for node in schedule.pausedNodes { try? deployment.apply(.resume(node)) }
        for case .client(let client, .pause)? in schedule.records.map(\.form) {
            try? deployment.apply(.client(client, .resume))
        }
        for node in armed { deployment.disarm(node) }
        return schedule
    }

    var now: UInt64 { MonotonicClock.now() }
    var isOver: Bool { waitForEnd(now) }
    var timesRestarts: Bool { true }
    var term: UInt64? { deployment.abilities.term?() }
    var isServing: Bool { hasServedWrite() }
    var hasLostNode: Bool { deployment.hasLostNode }

    func takesConnections(_ node: Int) -> Bool { deployment.abilities.takesConnections?(node) ?? true }

    func prepare(forFault number: Int) { stake(number) }
    func aimCrash(at nodes: [NodeID], inRecovery: Bool) -> CrashTarget {
        deployment.abilities.aimCrash?(nodes, inRecovery) ?? .none
    }
    func aimCrashAtLazyWork(of nodes: [NodeID]) -> CrashTarget {
        deployment.abilities.aimCrashAtLazyWork?(nodes, touchWritesInDoubt) ?? .none
    }
    func setUsers(areWaiting: Bool) { letUsersWait(areWaiting) }
    func awaitTakeover() -> NodeID? { deployment.abilities.awaitTakeover?(hasServedWrite) }
    func awaitReadiness(of nodes: [NodeID]) -> Readiness { deployment.abilities.awaitReadiness?(nodes) ?? .shown }
    func state(of node: Int) -> NodeState? { nil }

    func leader(among nodes: [Int]) -> NodeID? { deployment.leader(among: nodes) }

    func hasDiedAtPoint(_ node: Int) -> Bool? { deployment.hasDiedAtPoint(node) }

    func progress(of nodes: [Int], until deadline: UInt64) -> [(node: Int, applied: UInt64?)]? {
        // Asking must not delay the next fault.
        guard case let now = now, deadline > now + .milliseconds(4), !isOver else { return [] }
        return deployment.progress(of: nodes, withinNanoseconds: min(deadline - now, .milliseconds(100)))
    }

    func apply(_ fault: Fault) throws {
        commandWatch?.noteNextFault(isCommand: false)
        // Clients notice a kill before it is complete, so its period must begin first.
        let isKill =
            switch fault {
            case .kill, .wipe, .client(_, .kill): true
            default: false
            }
        if isKill { strike("\(fault)", fault) }
        try deployment.apply(fault)
        if !isKill { strike("\(fault)", fault) }
        if isKill, fault.killedNode != nil { afterDeath() }
    }

    var cutsPowerOfDeadNodes: Bool { true }

    func cutPower(_ fault: Fault, number: Int, along others: [NodeID]) throws {
        commandWatch?.noteNextFault(isCommand: false)
        strike("\(fault)", fault)
        let stakes = PowerStakes(place: { stake(number) }, load: load, role: lossRole)
        try deployment.abilities.withholdSyncs?(fault.nodes + others, stakes)
        try deployment.apply(fault)
        afterDeath()
    }

    func start(_ command: TimedFault) throws {
        commandWatch?.noteNextFault(isCommand: true)
        deployment.abilities.expectCommand?()
        try drill.start(command.command ?? "")
        commandWatch?.noteCommand(startedAt: now)
        strike(command.text, nil)
    }

    var leaderOfCommand: NodeID? { drill.struckNode }

    func failure(ofCommand number: Int) -> String? { drill.failure(of: number) }

    /// A node on sockets refuses an order while it is applied.
    func refusal(ofOrder number: Int) -> String? { nil }
}

extension Deployment {
    var hasLostNode: Bool { incidents().contains { $0.end != nil } }
}
