import ByteCoding
import ProtocolKit
import Workload

extension Engine {
    /// Whether the system assumes reliable links. If so, faults delay messages but never lose them.
    var isLossless: Bool { world.model.links == .reliable }

    /// Sends a message under the current network conditions.
    func transmit(_ message: consuming Bytes, from: Int, to peer: NodeID, isOverhead: Bool, cause: Cause) {
        let to = Int(peer.rawValue)
        guard to < members.count, to != from else {
            violate("contract", "node \(from) sends to \(peer)")
            return
        }
        if isOverhead { coverage.linkMessages &+= 1 } else { coverage.messagesSent &+= 1 }
        if options.countsCosts, !isOverhead { meter.countMessage(cause) }
        if world.linksOnDemand { return transmitOnDemand(message, from: from, to: to, cause: cause) }
        let direction = links.direction(from, to)
        let epoch = isLossless ? nil : links.epoch(from, to)
        guard isLossless || epoch != nil, !links.isBlocked[direction],
            network.loss == 0 || !links.random[direction].chance(network.loss)
        else {
            coverage.messagesDropped &+= 1
            if trace.isOn { note(lost: message, from: from, to: to, sent: now) }
            return
        }
        if options.countsCosts { meter.countMessageBytes(message.count, cause) }
        var delay = drawLinkDelay(direction) &+ links.extraDelay[direction]
        if network.capacityBytesPerSecond > 0 {
            guard let wait = links.admit(message.count, on: direction, at: now, network) else {
                return overflow(from, to)
            }
            delay &+= wait
        }
        if network.duplication > 0, links.random[direction].chance(network.duplication) {
            coverage.messagesDuplicated &+= 1
            let again = now &+ delay &+ drawLinkDelay(direction) &* links.random[direction].below(50)
            post(Flight(message: copy message, from: from, epoch: nil, cause: cause.hop, sent: now), at: again, to: to)
        }
        if network.reordering > 0, links.random[direction].chance(network.reordering) {
            coverage.messagesReordered &+= 1
            let late = now &+ delay &+ drawLinkDelay(direction) &* links.random[direction].below(20)
            post(Flight(message: message, from: from, epoch: nil, cause: cause.hop, sent: now), at: late, to: to)
            return
        }
        let arrival = max(now &+ delay, links.lastArrival[direction])
        links.lastArrival[direction] = arrival
        post(Flight(message: message, from: from, epoch: epoch, cause: cause.hop, sent: now), at: arrival, to: to)
    }

    func post(_ flight: consuming Flight, at time: UInt64, to: Int) {
        queue.push(.message, at: time, target: to, payload: messages.insert(consume flight))
    }

    /// Breaks a connection whose send queue is full, as the real runtime does.
    func overflow(_ from: Int, _ to: Int) {
        coverage.messagesDropped &+= 1
        coverage.queuesOverflowed &+= 1
        if trace.isOn { trace.add(now, .step, at: "n\(from)", "has a full queue to n\(to)") }
        breakLink(from, to, cutsFlight: false, isSlow: false)
    }

    func arrive(_ slot: UInt32, at to: Int) {
        let flight = messages.take(slot)
        defer { buffers.keep(flight.message) }
        if world.linksOnDemand { return arriveOnDemand(flight, at: to) }
        let direction = links.direction(flight.from, to)
        // A message that arrives while others wait queues behind them.
        guard links.stalledUntil[direction] <= now, links.stalled[direction].isEmpty, hosts[to].isUp || !isLossless
        else {
            return stall(messages.insert(flight), direction)
        }
        hand(flight, to: to)
    }

    func hand(_ flight: Flight, to: Int) {
        if let epoch = flight.epoch {
            guard links.receives(flight.from, to, epoch: epoch) else { return drop(flight, at: to) }
        } else if links.isBlocked[links.direction(flight.from, to)] || !hosts[to].isUp {
            return drop(flight, at: to)
        }
        if trace.isOn { note(arrival: flight, at: to) }
        deliver(.message(flight.message, from: members[flight.from]), to: to, cause: flight.cause)
    }

    func drop(_ flight: Flight, at to: Int) {
        coverage.messagesDropped &+= 1
        if trace.isOn { note(lost: flight.message, from: flight.from, to: to, sent: flight.sent) }
    }

    func stall(_ slot: UInt32, _ direction: Int) {
        coverage.messagesStalled &+= 1
        if links.stalled[direction].isEmpty { scheduleUnstall(direction) }
        links.stalled[direction].append(slot)
    }

    /// Schedules the delivery of stalled messages. If the link is cut or the receiver is down, this is done later.
    func scheduleUnstall(_ direction: Int) {
        guard links.stalledUntil[direction] != .max, hosts[direction % members.count].isUp || !isLossless else {
            return
        }
        queue.push(.unstall, at: max(now, links.stalledUntil[direction]), target: 0, payload: UInt32(direction))
    }

    /// Delivers stalled messages, unless the link was clogged again in the meantime.
    func unstall(_ direction: Int) {
        guard links.stalledUntil[direction] <= now, hosts[direction % members.count].isUp || !isLossless else {
            return scheduleUnstall(direction)
        }
        let waiting = links.stalled[direction]
        links.stalled[direction] = []
        let to = direction % members.count
        for (place, slot) in waiting.enumerated() {
            guard hosts[to].isUp || !isLossless else {
                links.stalled[direction] = Array(waiting[place...])
                return
            }
            hand(messages.take(slot), to: to)
        }
    }

    /// Schedules an attempt to connect two nodes, once both have noticed the end of their last connection.
    func scheduleConnect(_ a: Int, _ b: Int) {
        let pair = links.pair(a, b)
        guard !links.isUp(a, b), !links.isConnecting[pair] else { return }
        links.isConnecting[pair] = true
        let time = max(now, links.noticedAt[pair]) + drawLinkDelay(links.direction(a, b)) + 1
        queue.push(.connect, at: time, target: min(a, b), payload: UInt32(max(a, b)))
    }

    func connect(_ a: Int, _ b: Int) {
        let pair = links.pair(a, b)
        links.isConnecting[pair] = false
        guard hosts[a].isUp, hosts[b].isUp, !links.isUp(a, b) else { return }
        guard !links.isBlocked[links.direction(a, b)], !links.isBlocked[links.direction(b, a)] else { return }
        guard links.noticedAt[pair] < now else { return scheduleConnect(a, b) }
        links.connect(a, b)
        for (from, to) in [(a, b), (b, a)] {
            let direction = links.direction(from, to)
            links.isToldUp[direction] = true
            links.lastArrival[direction] = isLossless ? max(now, links.lastArrival[direction]) : now
            deliver(.linkUp(members[from]), to: to, cause: Cause(), generation: links.currentEpoch(a, b))
        }
    }

    /// Breaks the connection between two nodes. Running nodes notice after a delay and after the last delivery.
    ///
    /// - Parameters:
    ///   - cutsFlight: whether messages in flight are lost.
    ///   - isSlow: whether it takes a time-out to notice.
    func breakLink(_ a: Int, _ b: Int, cutsFlight: Bool, isSlow: Bool) {
        guard links.isUp(a, b) else {
            // A node that crashes before it detects the last disconnection is never notified of it.
            for (from, to) in [(a, b), (b, a)] where !hosts[to].isUp {
                links.isToldUp[links.direction(from, to)] = false
                links.deafen(from, to)
            }
            return
        }
        coverage.linksBroken += 1
        links.disconnect(a, b)
        let pair = links.pair(a, b)
        for (from, to) in [(a, b), (b, a)] {
            let direction = links.direction(from, to)
            if cutsFlight || !hosts[to].isUp { links.deafen(from, to) }
            guard hosts[to].isUp else {
                links.isToldUp[direction] = false
                continue
            }
            let delay =
                isSlow
                ? links.random[direction].below(options.network.detectionNanoseconds + 1) : drawLinkDelay(direction)
            let time = max(now + delay, cutsFlight ? 0 : links.lastArrival[direction]) + 1
            links.noticedAt[pair] = max(links.noticedAt[pair], time)
            queue.push(.linkDown, at: time, target: to, payload: UInt32(from))
        }
        if hosts[a].isUp, hosts[b].isUp { scheduleConnect(a, b) }
    }

    func noticeLinkDown(_ to: Int, _ from: Int) {
        let direction = links.direction(from, to)
        guard links.isToldUp[direction], !links.isUp(from, to) else { return }
        links.isToldUp[direction] = false
        links.deafen(from, to)
        deliver(.linkDown(members[from]), to: to, cause: Cause())
    }
}
