import ProtocolKit
import Workload

/// The effect of a crash on unsynced data.
enum CrashLoss {
    /// A random prefix survives.
    case randomPart
    case everything
    /// The remaining data ends within a record.
    case torn
}

extension Engine {
    /// Starts a node from its disk, unless the disk is full or damaged.
    func start(_ index: Int) {
        let host = hosts[index]
        guard !host.isUp, host.isStarting else { return }
        host.isStarting = false
        guard !host.isDiskFull else {
            if trace.isOn { trace.add(now, .step, at: "n\(index)", "doesn't start: no space left on device") }
            return
        }
        switch host.disk.recovery(incarnation: host.incarnation + 1, seed: host.startRandom.next()) {
        case .success(let recovery): begin(index, host, recovery)
        case .failure(let damage): refuseStart(index, damage)
        }
    }

    func begin(_ index: Int, _ host: Host, _ recovered: Recovery) {
        var recovery = recovered
        // A node remains a replacement until it has stored something.
        host.isReplaced = host.isReplaced && host.disk.isEmpty
        recovery.isReplacement = host.isReplaced
        if host.isReplaced { coverage.replacements += 1 }
        host.reset()
        host.isUp = true
        host.isLost = false
        host.incarnation += 1
        if host.incarnation > 1 { coverage.restarts += 1 }
        stepNode(self, index, .start(recovery), Cause())
        endPass(index, host, cause: Cause())
        for other in 0..<links.count where other != index {
            scheduleConnect(index, other)
            if isLossless { scheduleUnstall(links.direction(other, index)) }
        }
    }

    func kill(_ index: Int, losing loss: CrashLoss = .randomPart) {
        let host = hosts[index]
        guard host.isUp else { return }
        coverage.crashes += 1
        if trace.isOn {
            trace.add(now, .down, at: "n\(index)", "crashes")
            trace.roles[index] = nil
        }
        host.isUp = false
        host.isLost = !world.model.restarts
        system.stopNode(index)
        // Use a separate random stream, so that omitting a kill changes no other draw.
        var random = faultDetails(index)
        loseUnsynced(index, host, loss, &random)
        host.reset()
        for other in 0..<links.count where other != index {
            breakLink(index, other, cutsFlight: random.chance(0.5), isSlow: false)
        }
        for number in host.connections {
            breakConnection(number, cutsFlight: random.chance(0.5), isSlow: false)
        }
    }

    private func loseUnsynced(_ index: Int, _ host: Host, _ loss: CrashLoss, _ random: inout SeededGenerator) {
        let waiting = host.disk.waitingCount
        switch (options.durability, loss) {
        case (.memory, _):
            host.disk.wipe()
            host.isReplaced = true
        case (.buffered, _): coverage.unsyncedBytesLost += UInt64(host.disk.crash(keeping: waiting))
        case (.synced, .torn):
            let (lost, cutShort, wrong) = host.disk.tear(&random)
            coverage.unsyncedBytesLost += UInt64(lost)
            if cutShort > 0 { coverage.writesTorn += 1 }
            if let wrong { violate("torn write", "node \(index) mistakes it for corruption: \(wrong.reason)") }
        case (.synced, .randomPart):
            let kept = options.disk.keepsRandomPrefix && waiting > 0 ? random.below(waiting + 1) : 0
            coverage.unsyncedBytesLost += UInt64(host.disk.crash(keeping: kept))
        case (.synced, .everything): coverage.unsyncedBytesLost += UInt64(host.disk.crash(keeping: 0))
        }
    }

    /// Delivers an event to a node, either immediately or batched with others in one pass.
    func deliver(_ event: NodeEvent, to index: Int, cause: Cause, generation: UInt32 = 0) {
        withHost(index) { deliver(event, to: index, $0, cause: cause, generation: generation) }
    }

    @inline(__always)
    private func deliver(_ event: NodeEvent, to index: Int, _ host: Host, cause: Cause, generation: UInt32) {
        guard host.isUp else { return }
        if host.isPaused || host.isPassScheduled || host.measured.isBlocked {
            host.inbox.append(Arrival(event: event, cause: cause, generation: generation))
            return
        }
        if !options.countsCosts, options.batchProbability > 0, host.passRandom.chance(options.batchProbability) {
            host.inbox.append(Arrival(event: event, cause: cause, generation: generation))
            host.isPassScheduled = true
            queue.push(
                .pass, at: now &+ host.passRandom.below(options.batchDelayNanoseconds &+ 1), target: index, payload: 0)
            return
        }
        if case .linkUp(let peer) = event { links.learn(index, Int(peer.rawValue), epoch: generation) }
        stepNode(self, index, event, cause)
        endPass(index, host, cause: cause)
    }

    /// Handles a random number of the queued inputs, then ends the pass.
    func runPass(_ index: Int) {
        let host = hosts[index]
        guard host.isUp, host.isPassScheduled else { return }
        host.isPassScheduled = false
        let waiting = host.inbox.count - host.inboxHead
        guard !host.isPaused, !host.measured.isBlocked, waiting > 0 else { return }
        let count = isMeasured ? waiting : 1 + host.passRandom.below(waiting)
        if count > 1 { coverage.batchedPasses += 1 }
        let incarnation = host.incarnation
        var cause = Cause()
        // Block direct delivery during the pass.
        host.isPassScheduled = true
        for _ in 0..<count {
            // Moving it out counts no reference.
            var arrival = Arrival(event: .passEnded, cause: Cause(), generation: 0)
            swap(&arrival, &host.inbox[host.inboxHead])
            host.inboxHead += 1
            if case .timer(let timer) = arrival.event {
                guard host.timers.isCurrent(timer, generation: arrival.generation) else { continue }
            }
            if case .linkUp(let peer) = arrival.event {
                links.learn(index, Int(peer.rawValue), epoch: arrival.generation)
            }
            cause = arrival.cause
            stepNode(self, index, arrival.event, cause)
            guard host.isUp, host.incarnation == incarnation, violation == nil else { return }
        }
        endPass(index, host, cause: cause)
        guard host.isUp, host.incarnation == incarnation else { return }
        host.isPassScheduled = false
        if host.inboxHead == host.inbox.count {
            host.inbox.removeAll(keepingCapacity: true)
            host.inboxHead = 0
        } else {
            if host.inboxHead > 256 {
                host.inbox.removeFirst(host.inboxHead)
                host.inboxHead = 0
            }
            host.isPassScheduled = true
            queue.push(.pass, at: now &+ 1, target: index, payload: 0)
        }
    }

    private func endPass(_ index: Int, _ host: Host, cause: Cause) {
        if host.isUp, violation == nil { stepNode(self, index, .passEnded, cause) }
        if trace.isOn, host.isUp, violation == nil { noteRole(of: index) }
        if isMeasured, host.isUp { beginSync(index, host) }
    }

    func nodeTimer(_ index: Int, _ timer: UInt32) {
        let host = hosts[index]
        guard host.isUp else { return }
        switch host.timers.event(timer, at: now) {
        case .due(let generation): deliver(.timer(TimerID(timer)), to: index, cause: Cause(), generation: generation)
        case .later(let time): queue.push(.nodeTimer, at: time, target: index, payload: timer)
        case .stale: break
        }
    }

    func pause(_ index: Int) {
        guard hosts[index].isUp, !hosts[index].isPaused else { return }
        coverage.pauses += 1
        hosts[index].isPaused = true
        if trace.isOn { trace.add(now, .down, at: "n\(index)", "is paused") }
    }

    func resume(_ index: Int) {
        let host = hosts[index]
        guard host.isUp, host.isPaused else { return }
        host.isPaused = false
        if trace.isOn { trace.add(now, .up, at: "n\(index)", "resumes") }
        if host.inboxHead < host.inbox.count, !host.isPassScheduled {
            host.isPassScheduled = true
            queue.push(.pass, at: now, target: index, payload: 0)
        }
        if isMeasured { readUnread(index) }
        guard host.hasUnannouncedSync else { return }
        host.hasUnannouncedSync = false
        announce(index, host)
    }
}
