import ProtocolKit
import Records
import Simulation

/// Injects a trial's faults into a simulated run, and records what became of each, as ``FaultSchedule`` does on sockets.
package struct SimulatedFaults {
    /// How long a fault that names the leader or a follower waits for an election to end.
    private let electionNanoseconds: UInt64
    private static let lookNanoseconds = UInt64.milliseconds(1)

    package private(set) var records: [FaultRecord] = []
    private var left: ArraySlice<TimedFault>
    private var resolver: FaultResolver
    /// The window's start.
    private let start: UInt64
    private let nodes: Int
    private var waitingSince: UInt64?
    /// The nodes that are to die at a crash point or at their next write, each with the position of its fault's record.
    private var armed: [(node: Int, record: Int)] = []
    /// The position of the record of each order that was given.
    private var orders: [Int] = []
    private var fullDisks: Set<NodeID> = []
    private var clients = StoppedClients()
    private var links = CutLinks()
    private var catchUps = CatchUps()
    private var holder = PausedHolder()
    /// Whether `pause holder` is due, and waits for a client that goes on with a lock.
    private(set) var awaitsHolder = false

    init(_ plan: PlannedTrial, resolver: FaultResolver, start: UInt64) {
        (left, self.resolver, self.start, nodes) = (plan.faults[...], resolver, start, plan.nodes)
        electionNanoseconds = plan.pace.timeout(.seconds(1))
    }

    /// When ``advance(_:holding:strike:)`` has something to do next.
    func nextTime(after now: UInt64) -> UInt64 {
        let isLooking = waitingSince != nil || !armed.isEmpty || !catchUps.nodes.isEmpty
        let due = waitingSince == nil && !awaitsHolder ? left.first.map { start + holder.time(of: $0) } : nil
        return min(due ?? .max, isLooking ? now + Self.lookNanoseconds : .max)
    }

    /// Injects the faults that are due.
    ///
    /// - Parameters:
    ///   - client: a client that is about to go on with a lock, if there is one.
    ///   - strike: called just before a fault is injected.
    mutating func advance(_ run: SimulatedRun, holding client: Int?, strike: (Fault) -> Void) {
        look(at: run)
        var client = client
        while let next = left.first, start + holder.time(of: next) <= run.now {
            if next.pausesHolder {
                awaitsHolder = client == nil
                guard let client = client.take() else { return }
                holder = PausedHolder(client: client, lateness: run.now - start - next.afterNanoseconds)
            }
            let leader = run.leader
            if leader == nil, resolver.needsLeader(next.text) {
                waitingSince = waitingSince ?? run.now
                if run.now < (waitingSince ?? 0) + electionNanoseconds { return }
            }
            waitingSince = nil
            left.removeFirst()
            records.append(inject(next.text(holder: holder.client), leader: leader, run, strike))
        }
    }

    /// Records the faults that the window has ended before.
    mutating func end(_ run: SimulatedRun) {
        look(at: run)
        for item in armed { records[item.record].giveUpWaiting(for: item.node) }
        for (number, place) in orders.enumerated() { records[place].failure = run.refusal(ofOrder: number) }
        records += left.map {
            FaultRecord(fault: $0.text, afterNanoseconds: $0.afterNanoseconds, failure: "the window had ended")
        }
        (left, armed, catchUps, waitingSince, awaitsHolder) = ([], [], CatchUps(), nil, false)
    }

    private mutating func look(at run: SimulatedRun) {
        for item in armed where !run.isUp(item.node) {
            records[item.record].wasReached = true
            records[item.record].reachedAfterNanoseconds = run.now - start
        }
        armed.removeAll { !run.isUp($0.node) }
        for node in catchUps.nodes {
            guard let applied = run.applied(by: node) else { continue }
            catchUps.note(node, applied: applied, at: run.now - start, timesRestart: false, in: &records)
        }
    }

    private mutating func inject(
        _ text: String, leader: NodeID?, _ run: SimulatedRun, _ strike: (Fault) -> Void
    ) -> FaultRecord {
        var record = FaultRecord(fault: text, afterNanoseconds: run.now - start)
        do {
            let resolved = try resolver.resolve(text, leader: leader)
            (record.fault, record.role) = ("\(resolved.fault)", resolved.role)
            record.failure = obstacle(to: resolved.fault, run)
            guard record.failure == nil else { return record }
            strike(resolved.fault)
            note(resolved.fault, run)
            run.apply(resolved.fault)
            resolver.note(resolved)
        } catch {
            record.failure = "\(error)"
        }
        return record
    }

    /// Says why a fault would have no effect; nil if it has one.
    private func obstacle(to fault: Fault, _ run: SimulatedRun) -> String? {
        if let node = fault.idleNode(
            before: left, isDown: { !run.isUp(Int($0.rawValue)) && !run.isStarting(Int($0.rawValue)) })
        {
            return "node \(node) was down"
        }
        let isUp = fault.nodes.first.map { run.isUp(Int($0.rawValue)) } ?? true
        switch fault {
        case .kill(let node), .killAt(let node, _), .syncError(let node), .diskFull(let node), .lostSuffix(let node),
            .tornWrite(let node):
            return isUp ? nil : "node \(node) was down"
        case .pause(let node) where !isUp: return "node \(node) was down"
        case .pause(let node): return resolver.isPaused(node) ? "node \(node) was paused already" : nil
        case .resume(let node): return resolver.isPaused(node) ? nil : "node \(node) wasn't paused"
        case .restart(let node) where fullDisks.contains(node): return "the disk of node \(node) was full"
        case .restart(let node): return isUp ? "node \(node) still ran" : nil
        case .order(let order):
            let receiver = resolver.roles.roster?.receiver(of: order) ?? order.node
            return run.isUp(Int(receiver.rawValue)) ? nil : "node \(receiver) was down"
        default: return clients.obstacle(to: fault) ?? links.obstacle(to: fault, at: run.now)
        }
    }

    /// Follows what a fault is about to do. Its record is the next one.
    private mutating func note(_ fault: Fault, _ run: SimulatedRun) {
        clients.note(fault)
        links.note(fault, at: run.now)
        let node = fault.nodes.first.map { Int($0.rawValue) } ?? 0
        if case .diskFull(let full) = fault { fullDisks.insert(full) }
        switch fault {
        case .order: orders.append(records.count)
        case .diskFree(let free): fullDisks.remove(free)
        case .kill, .killAt, .syncError, .diskFull, .lostSuffix, .tornWrite, .wipe:
            for item in armed where item.node == node { records[item.record].giveUpWaiting(for: node) }
            armed.removeAll { $0.node == node }
            catchUps.forget(node)
            if case .kill = fault {} else { armed.append((node, records.count)) }
        case .restart:
            guard let goal = (0..<nodes).compactMap(run.applied).max() else { break }
            catchUps.watch(node, record: records.count, goal: goal)
        default: break
        }
    }
}
