import LoadGeneration
import Measurement
import ProtocolKit
import Records

/// Injects a trial's faults into a running cluster at their scheduled times, and records what became of each.
struct FaultSchedule {
    /// How long a fault that names the leader or a follower waits for an election to end.
    private let electionNanoseconds: UInt64
    /// How often the cluster is asked while a fault waits for a leader or for a crash point.
    private static let lookNanoseconds: UInt64 = 2_000_000

    private let deployment: any Deployment
    /// The window's start.
    private let start: UInt64
    private var resolver: FaultResolver
    private var records: [FaultRecord] = []
    /// The nodes that are to die at a crash point, each with the position of its fault's record.
    private var armed: [(node: Int, record: Int)] = []
    /// The nodes that faults have ended.
    private var dead: Set<Int> = []
    private var clients = StoppedClients()
    private var links = CutLinks()
    private var catchUps = CatchUps()
    private var holder = PausedHolder()
    /// The faults after the one that is being injected.
    private var later: ArraySlice<TimedFault> = []

    init(_ deployment: any Deployment, resolver: FaultResolver, start: UInt64, pace: Pace) {
        (self.deployment, electionNanoseconds) = (deployment, pace.timeout(.seconds(1)))
        self.resolver = resolver
        self.start = start
    }

    /// Injects each fault at its time, until the window ends. Then heals cuts and resumes paused nodes, so that the
    /// judge can read at the end.
    ///
    /// - Parameters:
    ///   - isOver: waits at most until the given time, and returns whether the window has ended.
    ///   - pauseHolder: waits until a client that holds a lock has been paused; nil if the window ends first.
    ///   - strike: applies a fault to the clients.
    /// - Returns: a record for each of the faults.
    mutating func run(
        _ faults: [TimedFault], isOver: (_ until: UInt64) -> Bool, pauseHolder: () -> LoadStatus.Holder?,
        strike: (Fault) -> Void
    ) -> [FaultRecord] {
        later = faults[...]
        while let timed = later.popFirst() {
            var record = FaultRecord(fault: timed.text, afterNanoseconds: timed.afterNanoseconds)
            if wait(until: start + holder.time(of: timed), isOver) || (timed.pausesHolder && !aim(timed, pauseHolder)) {
                record.failure = "the window had ended"
            } else {
                record.fault = timed.text(holder: holder.client)
                inject(&record, isOver, strike)
            }
            records.append(record)
        }
        while !wait(until: .max, isOver) {}
        try? deployment.apply(.heal)
        for member in members where resolver.isPaused(member) { try? deployment.apply(.resume(member)) }
        for node in armed.map(\.node) {
            deployment.disarm(node)
            giveUpPoint(of: node)
        }
        return records
    }

    /// Returns whether a holder has been paused.
    private mutating func aim(_ fault: TimedFault, _ pauseHolder: () -> LoadStatus.Holder?) -> Bool {
        guard let paused = pauseHolder() else { return false }
        holder = PausedHolder(
            client: paused.client, lateness: paused.time - min(paused.time, start + fault.afterNanoseconds))
        return true
    }

    private mutating func inject(_ record: inout FaultRecord, _ isOver: (UInt64) -> Bool, _ strike: (Fault) -> Void) {
        // Asking for the leader takes time, which would stretch the fault that this one ends.
        let isEnding = ["resume", "restart", "heal"].contains { record.fault.hasPrefix($0) }
        var leader = isEnding ? nil : currentLeader()
        let deadline = MonotonicClock.now() + electionNanoseconds
        while leader == nil, resolver.needsLeader(record.fault) {
            let now = MonotonicClock.now()
            guard now < deadline, !wait(until: now + Self.lookNanoseconds, isOver) else { break }
            leader = currentLeader()
        }
        record.afterNanoseconds = MonotonicClock.now() &- start
        do {
            let resolved = try resolver.resolve(record.fault, leader: leader)
            let fault = resolved.fault
            record.fault = "\(fault)"
            record.role = resolved.role
            record.failure = obstacle(to: fault)
            guard record.failure == nil else { return }
            // Clients notice a kill before it is complete, so its period must begin first.
            if case .restart(let node) = fault { watchCatchUp(of: Int(node.rawValue), &record) }
            let isKill = if case .kill = fault { true } else { false }
            if isKill { strike(fault) }
            try deployment.apply(fault)
            switch fault {
            // A real system's processes and links are looked up first, which takes long on a busy machine.
            case .pause, .resume, .partition, .oneWay, .heal: record.afterNanoseconds = MonotonicClock.now() &- start
            default: break
            }
            if !isKill { strike(fault) }
            resolver.note(resolved)
            note(fault)
        } catch {
            for node in (try? Fault(parsing: record.fault))?.nodes ?? [] { catchUps.forget(Int(node.rawValue)) }
            record.failure = "\(error)"
        }
    }

    /// Says why a fault would have no effect; nil if it has one.
    private func obstacle(to fault: Fault) -> String? {
        if let node = fault.idleNode(before: later, isDown: { dead.contains(Int($0.rawValue)) }) {
            return "node \(node) was down"
        }
        return switch fault {
        case .kill(let node), .killAt(let node, _), .syncError(let node), .diskFull(let node):
            dead.contains(Int(node.rawValue)) ? "node \(node) was down" : nil
        case .pause(let node) where dead.contains(Int(node.rawValue)): "node \(node) was down"
        case .pause(let node): resolver.isPaused(node) ? "node \(node) was paused already" : nil
        case .resume(let node): resolver.isPaused(node) ? nil : "node \(node) wasn't paused"
        default: clients.obstacle(to: fault) ?? links.obstacle(to: fault, at: MonotonicClock.now())
        }
    }

    /// Follows which nodes are dead and which are armed. The fault's record is the next one.
    private mutating func note(_ fault: Fault) {
        clients.note(fault)
        links.note(fault, at: MonotonicClock.now())
        switch fault {
        case .pause(let node): catchUps.forget(Int(node.rawValue))
        case .kill(let node):
            catchUps.forget(Int(node.rawValue))
            giveUpPoint(of: Int(node.rawValue))
            dead.insert(Int(node.rawValue))
        case .killAt(let node, _), .syncError(let node), .diskFull(let node):
            giveUpPoint(of: Int(node.rawValue))
            armed.append((Int(node.rawValue), records.count))
        case .restart(let node):
            // An armed node can only have been restarted if it died since the last look.
            for item in armed where item.node == Int(node.rawValue) { noteDeath(item) }
            dead.remove(Int(node.rawValue))
        default: break
        }
    }

    /// Waits until a time, and meanwhile looks for nodes that have died at their crash points.
    ///
    /// - Returns: whether the window has ended.
    private mutating func wait(until time: UInt64, _ isOver: (UInt64) -> Bool) -> Bool {
        while !armed.isEmpty || !catchUps.nodes.isEmpty {
            let look = armed.isEmpty ? CatchUps.lookNanoseconds : Self.lookNanoseconds
            let hasEnded = isOver(min(time, MonotonicClock.now() + look))
            if !hasEnded { lookAtCatchUps(until: time) }
            for item in armed where deployment.hasDiedAtPoint(item.node) == true { noteDeath(item) }
            if hasEnded || MonotonicClock.now() >= time { return hasEnded }
        }
        return isOver(time)
    }

    /// Finds out how far the other nodes are, before one of our nodes restarts.
    private mutating func watchCatchUp(of node: Int, _ record: inout FaultRecord) {
        guard let nodes = deployment as? LocalNodes else { return }
        let others = members.filter { !resolver.isPaused($0) }.map { Int($0.rawValue) }.filter {
            $0 != node && !dead.contains($0)
        }
        let applied = nodes.facts(of: others, within: .milliseconds(100)).compactMap {
            $0?["last_applied"].flatMap { UInt64($0) }
        }
        catchUps.watch(node, record: records.count, goal: applied.max())
        record.afterNanoseconds = MonotonicClock.now() &- start
    }

    /// Asks the nodes that have restarted how far they are, without delaying the next fault.
    private mutating func lookAtCatchUps(until time: UInt64) {
        let (watched, now) = (catchUps.nodes, MonotonicClock.now())
        guard let nodes = deployment as? LocalNodes, !watched.isEmpty, time > now + CatchUps.lookNanoseconds else {
            return
        }
        for case (let node, let facts?) in nodes.facts(of: watched, within: min(time - now, .milliseconds(100)))
            .enumerated()
        {
            catchUps.note(
                node, applied: facts["last_applied"].flatMap { UInt64($0) }, at: MonotonicClock.now() &- start,
                timesRestart: true, in: &records)
        }
    }

    private mutating func noteDeath(_ item: (node: Int, record: Int)) {
        records[item.record].wasReached = true
        records[item.record].reachedAfterNanoseconds = MonotonicClock.now() &- start
        dead.insert(item.node)
        armed.removeAll { $0.node == item.node }
    }

    /// Records that a node didn't reach the crash point at which it was to die, if there is one.
    private mutating func giveUpPoint(of node: Int) {
        for item in armed where item.node == node && deployment.hasDiedAtPoint(node) != nil {
            records[item.record].giveUpWaiting(for: node)
        }
        armed.removeAll { $0.node == node }
    }

    /// Asks the running nodes which of them leads; nil if none does, or the system has no leader.
    private func currentLeader() -> NodeID? {
        guard resolver.roles.hasLeader else { return nil }
        let running = members.filter { !resolver.isPaused($0) }.map { Int($0.rawValue) }
        return deployment.leader(among: running.filter { !dead.contains($0) })
    }

    private var members: [NodeID] { deployment.addresses.indices.map { NodeID(UInt32($0)) } }
}

extension ClusterRoles {
    /// Says what `leader` stands for, if a trial's faults name it and the system has none; otherwise nil.
    func warning(about plan: PlannedTrial, firstLeader: NodeID) -> String? {
        guard !hasLeader, fixed.count > 1,
            plan.faults.contains(where: { FaultResolver.roles(in: $0.text).contains(Self.leader) })
        else { return nil }
        let role = roles(of: firstLeader, leader: nil).first.map { " (\($0))" } ?? ""
        return "\(plan.variant) elects no leader; 'leader' stands for node \(firstLeader)\(role)"
    }
}
