import ByteCoding
import ProtocolKit
import Workload

extension Engine {
    /// Sends a message, reply or notice once `ticket` is durable.
    @usableFromInline
    func say(_ saying: consuming Saying, after ticket: Ticket, _ index: Int, _ host: Host, cause: Cause) {
        if ticket.rawValue <= host.ticketsDurable { return say(consume saying, from: index, cause: cause) }
        guard ticket.rawValue <= host.ticketsIssued else {
            violate("contract", "node \(index) waits for ticket \(ticket), which was not given out")
            return
        }
        host.held.append(Held(saying: saying, ticket: ticket.rawValue, cause: cause))
    }

    private func say(_ saying: consuming Saying, from index: Int, cause: Cause) {
        switch consume saying {
        case .message(let message, let peer, let isOverhead):
            transmit(message, from: index, to: peer, isOverhead: isOverhead, cause: cause)
        case .reply(let response, let token): answer(response, from: index, to: token, cause: cause)
        case .notice(let notice, let connection): notify(notice, from: index, to: connection, cause: cause)
        }
    }

    @usableFromInline
    func persist(_ write: DiskWrite, _ index: Int, _ host: Host, cause: Cause) {
        host.ticketsIssued &+= 1
        host.waitingCause = host.waitingCause.joined(cause)
        if let wrong = host.disk.write(write) { violate("contract", "node \(index) \(wrong)") }
    }

    @usableFromInline
    func commitSnapshot(_ index: Int, _ host: Host, cause: Cause) {
        host.ticketsIssued &+= 1
        host.waitingCause = host.waitingCause.joined(cause)
        if let wrong = host.disk.commitSnapshot() { violate("contract", "node \(index) \(wrong)") }
    }

    @usableFromInline
    func writeSnapshot(_ data: Bytes, _ index: Int, _ host: Host) {
        if let wrong = host.disk.writeSnapshot(data) { violate("contract", "node \(index) \(wrong)") }
    }

    @usableFromInline
    func setTimer(_ timer: TimerID, _ deadline: UInt64, _ index: Int, _ host: Host) {
        let time = host.clock.time(deadline, notBefore: now)
        if phase == .prologue, timer == world.roles.roster?.churnTimer { return heldChurn.append((index, time - now)) }
        if host.timers.set(timer, at: time) {
            queue.push(.nodeTimer, at: time, target: index, payload: timer.rawValue)
        }
    }

    /// Finishes a step after all its effects have been processed.
    @usableFromInline
    func endEffects(_ index: Int, _ host: Host) {
        // A measured node syncs at the end of its pass, as it does on sockets.
        if !isMeasured { beginSync(index, host) }
        if !host.waitingReads.isEmpty, !host.disk.awaitsSnapshot { readSnapshots(index, host) }
        guard let reason = host.haltReason else { return }
        // After a measured window all nodes are restarted, also those that can't go on without their memory.
        let isExpected = isMeasured && options.durability == .memory && phase != .prologue && phase != .chaos
        if !isExpected { halts.append(Halt(node: members[index], reason: reason)) }
        if trace.isOn { trace.add(now, .step, at: "n\(index)", "halts: \(reason)") }
        kill(index)
    }

    /// Starts a sync if writes are waiting and no sync is in progress.
    func beginSync(_ index: Int, _ host: Host) {
        guard host.disk.beginSync() else { return }
        guard !host.isDiskFull else { return stopForDisk(index, "no space left on device") }
        host.syncingCause = host.waitingCause
        host.waitingCause = Cause()
        coverage.syncs &+= 1
        if options.countsCosts { meter.countSync(host.syncingCause) }
        let incarnation = UInt32(truncatingIfNeeded: host.incarnation)
        if isMeasured { measureSync(host) }
        let duration = drawSync(host)
        queue.push(.synced, at: now &+ duration, target: index, payload: incarnation)
        if host.strikeAtNextSync != nil { strikeDuringSync(host, duration) }
        if host.crashAtNextSync != nil {
            var random = faultDetails(index)
            queue.push(.crash, at: now &+ random.below(duration), target: index, payload: incarnation)
        }
        if options.disk.lieAboutSync {
            queue.push(.lie, at: now &+ 1, target: index, payload: incarnation)
        }
    }

    func drawSync(_ host: Host) -> UInt64 {
        if options.countsCosts { return CostMeter.syncNanoseconds }
        // With memory or buffered durability, a write completes at the end of the pass.
        if options.durability != .synced { return 1 }
        let shortest = options.disk.minimumSyncNanoseconds
        let longest = max(shortest, options.disk.maximumSyncNanoseconds)
        return (shortest &+ host.diskRandom.below(longest &- shortest &+ 1) &+ addedSync(host)) &* host.syncFactor
    }

    func syncDone(_ index: Int, incarnation: UInt32) {
        let host = hosts[index]
        guard host.isUp, UInt32(truncatingIfNeeded: host.incarnation) == incarnation else { return }
        guard !host.failsNextSync else { return stopForDisk(index, "sync failed: input/output error") }
        let count = UInt64(host.disk.finishSync())
        if isMeasured { endMeasuredSync(index, host) }
        if options.disk.lieAboutSync {
            beginSync(index, host)
            return
        }
        host.ticketsDurable &+= count
        if trace.isOn { trace.add(now, .sync, at: "n\(index)", "synced through write \(host.ticketsDurable)") }
        host.syncingCause = host.syncingCause.sync
        if host.isPaused {
            host.hasUnannouncedSync = true
        } else {
            announce(index, host)
        }
    }

    /// Releases the output that waited for a sync, notifies the node, and starts the next sync.
    func announce(_ index: Int, _ host: Host) {
        let cause = host.syncingCause
        if !isMeasured { beginSync(index, host) }
        release(index, host, cause: cause)
        if !host.waitingReads.isEmpty, !host.disk.awaitsSnapshot { readSnapshots(index, host) }
        deliver(.persisted(through: Ticket(host.ticketsDurable)), to: index, cause: cause)
    }

    func release(_ index: Int, _ host: Host, cause: Cause) {
        var kept = 0
        let count = host.held.count
        for position in 0..<count {
            let item = host.held[position]
            guard item.ticket <= host.ticketsDurable else {
                if kept != position { host.held[kept] = item }
                kept += 1
                continue
            }
            say(item.saying, from: index, cause: item.cause.joined(cause))
        }
        if kept == 0 { host.held.removeAll(keepingCapacity: true) } else { host.held.removeLast(count - kept) }
    }

    /// The planted fault: everything is announced as synced while the sync is still under way.
    func lie(_ index: Int, incarnation: UInt32) {
        let host = hosts[index]
        guard host.isUp, UInt32(truncatingIfNeeded: host.incarnation) == incarnation else { return }
        host.ticketsDurable = host.ticketsIssued
        if host.isPaused {
            host.hasUnannouncedSync = true
        } else {
            announce(index, host)
        }
    }

    func readSnapshots(_ index: Int, _ host: Host) {
        let waiting = host.waitingReads
        host.waitingReads.removeAll(keepingCapacity: true)
        for read in waiting {
            guard
                let part = host.disk.readSnapshot(
                    transfer: read.transfer, offset: read.offset, maximumBytes: read.maximumBytes)
            else {
                violate("contract", "node \(index) reads a snapshot and has none")
                return
            }
            let slot = reads.insert((part, host.incarnation))
            let time = isMeasured ? options.disk.minimumSyncNanoseconds : drawSync(host)
            queue.push(.snapshotRead, at: now &+ time, target: index, payload: slot)
        }
    }

    func snapshotRead(_ index: Int, _ slot: UInt32) {
        let (part, incarnation) = reads.take(slot)
        guard hosts[index].incarnation == incarnation else { return }
        deliver(.snapshotRead(part), to: index, cause: Cause())
    }
}
