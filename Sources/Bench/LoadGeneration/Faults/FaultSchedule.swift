import ProtocolKit
import Records

/// Injects a trial's faults at their times, and records what became of each.
///
/// It has no clock and never waits. A runtime calls ``advance(_:holder:)`` at ``nextTime(after:)``.
package struct FaultSchedule {
    /// How often the nodes are asked, in nanoseconds.
    package struct Polling {
        /// While a fault waits for a leader or for a crash point.
        let fault: UInt64
        /// While a restarted node catches up.
        let catchUp: UInt64

        package static let sockets = Polling(fault: .milliseconds(2), catchUp: .milliseconds(4))
        package static let simulator = Polling(fault: .milliseconds(1), catchUp: .milliseconds(1))
    }

    /// A record for each fault so far.
    package private(set) var records: [FaultRecord] = []
    /// Whether `pause holder` is due, and waits for a client that holds a lock.
    package private(set) var awaitsHolder = false

    /// Whether faults with cues have come to their end, and the window should end too.
    package private(set) var isComplete = false
    private let followsEvents: Bool
    /// Whether the target prepares for each fault, also for one that only ends another.
    private let preparesAll: Bool
    private var cues: CueWatch
    private var letters: NodeLetters
    /// Why the faults that are left at the end didn't strike.
    private var reasonToEnd = "the window had ended"
    /// The window's start.
    private let start: UInt64
    private let polling: Polling
    /// How long a fault that names the leader or a follower waits for an election to end.
    private let electionNanoseconds: UInt64
    private var electionDeadline: UInt64?
    private var left: ArraySlice<TimedFault>
    private var active: ActiveFaults
    /// The nodes that are to die at a crash point or of their disks, each with the position of its fault's record.
    private var armed: [(node: Int, record: Int)] = []
    /// The positions of the records of an operator's orders.
    private var orders: [Int] = []
    /// The positions of the records of the commands that were started.
    private var commands: [Int] = []
    private var catchUps = CatchUps()
    private var lengths = FaultLengths()
    /// Nil unless the kills are aimed.
    private var crashes: CrashAiming?
    /// The latest fault, and the node that led then.
    private var latest: (fault: TimedFault, leader: NodeID?)?
    /// The client that the last `pause holder` has paused.
    private var holder = 0

    package init(_ plan: PlannedTrial, nodes: Int, resolver: FaultResolver, start: UInt64, polling: Polling) {
        (left, self.start, self.polling) = (plan.faults[...], start, polling)
        active = ActiveFaults(resolver, nodes: nodes)
        followsEvents = plan.followsEvents
        preparesAll = plan.isQuietRepeat
        crashes = plan.crashSeries.map(CrashAiming.init)
        cues = CueWatch(window: start..<start + plan.windowNanoseconds)
        letters = NodeLetters(nodes: nodes)
        // Real systems have longer election timeouts than ours.
        electionNanoseconds = plan.pace.timeout(.seconds(plan.workload.keyPrefix == nil ? 1 : 4))
    }

    package var pausedNodes: [NodeID] { active.pausedNodes }
    /// Whether a fault has ended a node that hasn't been restarted.
    package var hasDeadNodes: Bool { !active.dead.isEmpty }
    package var deadNodeCount: Int { active.dead.count }

    /// What the aimed crashes have left untested.
    package var omission: CrashSeries.Omission? { crashes?.omission }
    /// See ``CrashAiming/timeOfGuess``.
    package var timeOfGuessedReadiness: UInt64? { crashes?.timeOfGuess }

    package var leaders: [LeaderSighting] { cues.leaders }

    private var nextCue: FaultCue { left.first?.cue ?? CueWatch.closing }

    private var nextDue: UInt64 {
        guard followsEvents else { return left.first.map { start + lengths.time(of: $0) } ?? .max }
        return cues.outcome.map { $0.time + nextCue.delayNanoseconds } ?? cues.nextLook
    }

    /// Whether the time of the next fault has come, or that of the end after faults with cues.
    private mutating func isDue(_ target: any FaultTarget) -> Bool {
        guard followsEvents else { return nextDue <= target.now }
        guard !isComplete else { return false }
        let reserve = left.reduce(CueWatch.closing.delayNanoseconds) { $0 + ($1.cue?.delayNanoseconds ?? 0) }
        cues.look(for: nextCue.event, under: active, reserving: reserve, target)
        // A later restart could hide either.
        let isStuck = cues.outcome?.isMissed == true && nextCue.event == .served && active.isHealed(at: target.now)
        guard !isStuck, !target.hasLostNode else {
            reasonToEnd = isStuck ? "service hadn't come back" : "a node had ended by itself"
            isComplete = true
            return false
        }
        return cues.outcome != nil && nextDue <= target.now
    }

    /// The next time at which there is something to do; `.max` if there is none.
    package func nextTime(after now: UInt64) -> UInt64 {
        if electionDeadline != nil { return now + polling.fault }
        let poll = !armed.isEmpty ? now + polling.fault : catchUps.nodes.isEmpty ? .max : now + polling.catchUp
        return min(poll, awaitsHolder ? .max : nextDue)
    }

    /// Injects the faults that are due.
    ///
    /// - Parameter found: a client that holds a lock, for `pause holder`, and the time from which it is paused.
    package mutating func advance(_ target: any FaultTarget, holder found: (client: Int, time: UInt64)? = nil) {
        pollCatchUps(target)
        pollDeaths(target)
        var found = found
        while let next = left.first, isDue(target), found != nil || completesLatest(next) || !target.isOver {
            if next.command != nil {
                target.prepare(forFault: records.count)
                run(left.removeFirst(), target)
                lengths.note(next, at: target.now &- start)
                endWait(target)
                continue
            }
            var heldSince: UInt64?
            if next.awaitsHolder {
                awaitsHolder = found == nil
                guard let (client, time) = found.take() else { return }
                holder = client
                heldSince = time - min(time, start)
            }
            guard crashes?.admits(left, after: records, target) != false else {
                left = []
                break
            }
            var leader = leader(for: next, target)
            let text = crashes?.kill(ofLeader: leader, after: records) ?? next.text(holder: holder)
            let letter = next.cue?.leaderLetter
            if leader == nil, active.resolver.needsLeader(text) || (letter != nil && cues.outcome?.isMissed != true) {
                let deadline = electionDeadline ?? target.now + electionNanoseconds
                electionDeadline = deadline
                if target.now < deadline { return }
                if letter == nil { leader = deadLeader(besideFollowersIn: text) }
            }
            electionDeadline = nil
            left.removeFirst()
            if next.needsStake || preparesAll { target.prepare(forFault: records.count) }
            let continuesLoss = completesLatest(next) && records.last?.failure == nil
            let isFirstOfKills = next.form?.isPlainKill == true && latest?.fault.strikesTogether(with: next) != true
            latest = (next, leader)
            let isNamed = letter.map { give($0, to: leader, target) } ?? true
            if isFirstOfKills { aimCrash(letters.numbered(text), leader: leader, target) }
            let record = inject(letters.numbered(text), leader: leader, continuesLoss: continuesLoss, target)
            records.append(record)
            endWait(lacksLeader: !isNamed, target)
            // A node loses power only at the end of that fault's work.
            let since = next.form?.powerLoss == nil ? record.afterNanoseconds : target.now &- start
            if record.failure == nil { lengths.note(next, at: heldSince ?? since) }
            pollDeaths(target)
            crashes?.follow(records, &left, elapsed: target.now &- start, target)
        }
        guard followsEvents, left.isEmpty, isDue(target) else { return }
        if active.resolver.roles.hasLeader { _ = cues.leader(among: active.running(in: target), target) }
        isComplete = true
    }

    /// While a dead leader has no successor, all other nodes count as followers. Nil if the fault names another role.
    private func deadLeader(besideFollowersIn text: String) -> NodeID? {
        guard let last = cues.leaders.last.map({ NodeID(UInt32($0.node)) }), active.dead.contains(last) else {
            return nil
        }
        return FaultResolver.roles(in: text).allSatisfy { $0 == ClusterRoles.follower } ? last : nil
    }

    private mutating func aimCrash(_ text: String, leader: NodeID?, _ target: any FaultTarget) {
        // A kill that finds no node is missed when it is injected.
        guard crashes != nil, let kill = try? active.resolver.resolve(text, leader: leader) else { return }
        let nodes = kill.fault.nodes + companions(of: kill)
        crashes?.aim(at: nodes, target)
    }

    /// The window's end must not spare some nodes of a fault that has struck others.
    private func completesLatest(_ fault: TimedFault) -> Bool {
        fault.form?.powerLoss != nil && latest?.fault.strikesTogether(with: fault) == true
    }

    /// Returns false if no node leads, or the letter's node is stopped. That node needs its letter to run again.
    private mutating func give(_ letter: String, to leader: NodeID?, _ target: any FaultTarget) -> Bool {
        guard let leader, letters.node(letter).map(active.running(in: target).contains) == true else { return false }
        letters.give(letter, to: Int(leader.rawValue))
        return true
    }

    /// Adds its wait to the latest record.
    private mutating func endWait(lacksLeader: Bool = false, _ target: any FaultTarget) {
        guard let outcome = cues.outcome, let last = records.indices.last else { return }
        if outcome.waitNanoseconds > 0 { records[last].waitNanoseconds = outcome.waitNanoseconds }
        if outcome.isMissed || lacksLeader { records[last].missedCue = true }
        cues.note(records[last].failure == nil ? records[last].form : nil, at: target.now)
    }

    /// Starts the commands that an earlier fault has delayed beyond the window, since they may bring a server back.
    package mutating func runOverdueCommands(_ target: any FaultTarget) {
        while !followsEvents, !commands.isEmpty, let next = left.first, next.command != nil {
            guard start + next.afterNanoseconds <= target.now else { return }
            run(left.removeFirst(), target)
            guard let last = records.indices.last, records[last].failure == nil else { continue }
            records[last].failure = "it began only after the window; raise --duration"
            records[last].wasReached = false
        }
    }

    /// Completes the records at the window's end.
    ///
    /// - Returns: the nodes that were to die, and may still do so.
    @discardableResult
    package mutating func end(_ target: any FaultTarget) -> [Int] {
        pollCatchUps(target)
        pollDeaths(target)
        let survivors = armed.map(\.node)
        for node in survivors { disarm(node, target) }
        for (number, place) in orders.enumerated() { records[place].failure = target.refusal(ofOrder: number) }
        for (number, place) in commands.enumerated() {
            guard let failure = target.failure(ofCommand: number) else { continue }
            (records[place].failure, records[place].wasReached) = (failure, false)
        }
        records += left.map { fault in
            let isPutOff = !followsEvents && lengths.time(of: fault) > fault.afterNanoseconds
            let advice = !followsEvents && fault.cutsPower ? "; raise --duration" : ""
            let cause = isPutOff ? ", since the fault that it ends began late; raise --duration" : advice
            return FaultRecord(
                fault: fault.text, afterNanoseconds: fault.afterNanoseconds, failure: reasonToEnd + cause)
        }
        (left, catchUps, electionDeadline, awaitsHolder) = ([], CatchUps(), nil, false)
        return survivors
    }

    private mutating func run(_ command: TimedFault, _ target: any FaultTarget) {
        var failure: String?
        do {
            try target.start(command)
            commands.append(records.count)
            if command.isAimedAtLeader, let leader = target.leaderOfCommand { active.noteCommand(aimedAt: leader) }
        } catch {
            failure = "\(error)"
        }
        records.append(FaultRecord(fault: command.text, afterNanoseconds: target.now &- start, failure: failure))
    }

    private mutating func leader(for fault: TimedFault, _ target: any FaultTarget) -> NodeID? {
        if let cue = fault.cue, active.resolver.roles.hasLeader {
            if cue.event == .elected, cues.outcome?.isMissed == false, cue.delayNanoseconds < .milliseconds(100) {
                return cues.leaders.last.map { NodeID(UInt32($0.node)) }
            }
            if cue.event == .served || cue.leaderLetter != nil {
                return cues.leader(among: active.running(in: target), target)
            }
            // The moment matters more than the role in the record.
            guard active.resolver.needsLeader(fault.text) else { return cue == .atOnce ? latest?.leader : nil }
        }
        // Asking for the leader takes time, which would stretch the fault that this one ends.
        let isEnding = fault.form?.isEnding == true
        guard !isEnding, active.resolver.roles.hasLeader else { return nil }
        let running = active.running(in: target)
        // Asking again would also pull faults apart that are to strike together.
        if let latest, latest.fault.strikesTogether(with: fault) {
            let stillRuns = latest.leader.map { running.contains(Int($0.rawValue)) } == true
            if stillRuns || fault.form?.powerLoss != nil || !active.resolver.needsLeader(fault.text) {
                return latest.leader
            }
        }
        return cues.leader(among: running, target)
    }

    /// - Parameter continuesLoss: whether it belongs to a loss of power that has just struck another node.
    private mutating func inject(_ text: String, leader: NodeID?, continuesLoss: Bool, _ target: any FaultTarget)
        -> FaultRecord
    {
        var record = FaultRecord(fault: text, afterNanoseconds: target.now &- start)
        do {
            let resolved = try active.resolver.resolve(text, leader: leader)
            let fault = resolved.fault
            (record.fault, record.role) = ("\(fault)", resolved.role)
            let companions = fault.powerLoss == nil ? [] : companions(of: resolved)
            // A dead node loses power only beside one that runs, whose syncs are tested.
            let isBesideLiveNode = continuesLoss || companions.contains { active.state(of: $0, in: target) == .up }
            if !isBesideLiveNode || !target.cutsPowerOfDeadNodes {
                record.failure = active.obstacle(to: fault, before: left, in: target)
            }
            guard record.failure == nil else { return record }
            var others: [UInt64]?
            if case .restart(let node) = fault, !followsEvents {
                let running = active.running(in: target).filter { $0 != node.rawValue }
                others = target.progress(of: running, until: .max)?.compactMap(\.applied)
                record.afterNanoseconds = target.now &- start
            }
            if fault.powerLoss != nil {
                try target.cutPower(fault, number: records.count, along: companions)
            } else {
                try target.apply(fault)
            }
            switch fault {
            // A real system's processes and links are looked up first, which takes long on a busy machine.
            case .pause, .resume, .partition, .oneWay, .heal: record.afterNanoseconds = target.now &- start
            default: break
            }
            watch(fault, appliedByOthers: others, target)
            active.note(resolved, at: target.now)
        } catch {
            record.failure = "\(error)"
        }
        return record
    }

    /// The nodes of the next faults, if those strike together with the latest.
    private func companions(of first: ResolvedFault) -> [NodeID] {
        var resolver = active.resolver
        resolver.note(first)
        return left.prefix { latest?.fault.strikesTogether(with: $0) == true }.flatMap { next -> [NodeID] in
            // A fault that finds no node is missed when its turn comes.
            guard let resolved = try? resolver.resolve(letters.numbered(next.text), leader: latest?.leader) else {
                return []
            }
            resolver.note(resolved)
            return resolved.fault.nodes
        }
    }

    /// Begins to watch for a fault's later effects. Its record is the next one.
    private mutating func watch(_ fault: Fault, appliedByOthers others: [UInt64]?, _ target: any FaultTarget) {
        let node = fault.nodes.first.map { Int($0.rawValue) } ?? 0
        switch fault {
        case .order: orders.append(records.count)
        case .pause: catchUps.forget(node)
        case .kill:
            catchUps.forget(node)
            disarm(node, target)
        case .killAt, .syncError, .diskFull, .lostSuffix, .tornWrite, .wipe:
            disarm(node, target)
            armed.append((node, records.count))
        case .restart:
            // An armed node can only have been restarted if it died since the last poll.
            for item in armed where item.node == node { noteDeath(item, at: target.now) }
            guard let others, target.timesRestarts || !others.isEmpty else { return }
            catchUps.watch(node, record: records.count, goal: others.max())
        default: break
        }
    }

    private mutating func pollDeaths(_ target: any FaultTarget) {
        for item in armed where target.hasDiedAtPoint(item.node) == true { noteDeath(item, at: target.now) }
    }

    private mutating func pollCatchUps(_ target: any FaultTarget) {
        guard case let nodes = catchUps.nodes, !nodes.isEmpty else { return }
        for (node, applied) in target.progress(of: nodes, until: nextDue) ?? [] {
            catchUps.note(
                node, applied: applied, at: target.now &- start, timesRestart: target.timesRestarts, in: &records)
        }
    }

    private mutating func noteDeath(_ item: (node: Int, record: Int), at now: UInt64) {
        records[item.record].wasReached = true
        records[item.record].reachedAfterNanoseconds = now &- start
        active.noteDeath(of: item.node)
        catchUps.forget(item.node)
        armed.removeAll { $0.node == item.node }
    }

    /// Records that a node has outlived the fault that was to end it, if there is one.
    private mutating func disarm(_ node: Int, _ target: any FaultTarget) {
        for item in armed where item.node == node && target.hasDiedAtPoint(node) != nil {
            records[item.record].giveUpWaiting(for: node)
        }
        armed.removeAll { $0.node == node }
    }
}
