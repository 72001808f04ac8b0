import Measurement
import ProtocolKit

// `ClientBounds` limits each connection; this extension limits their total. Above the total limit, connections that
// hold much memory aren't read, and stalled clients are disconnected.

extension NodeHost {
    /// The number of connections examined per admission search. It is small because every read triggers a search.
    private static var admissionSearch: Int { 64 }

    /// Updates a connection's share of the memory.
    func settle(_ client: ClientConnection) {
        if clientMemory.isCrowded { client.giveBack() }
        let charge = client.currentCharge
        guard charge != client.charge else { return }
        clientMemory.replace(client.charge, by: charge)
        client.charge = charge
        guard clientMemory.isExceeded, clientMemory.nextLook == .max else { return }
        clientMemory.nextLook = MonotonicClock.now() &+ ClientProgress.intervalNanoseconds
    }

    /// Accounts for a connection's buffered input, and stops reading it if memory is short.
    ///
    /// - Parameter hasAdvanced: whether at least one request was parsed.
    func hold(_ client: ClientConnection, hasAdvanced: Bool) {
        settle(client)
        if clientMemory.admitted === client {
            // A slow sender yields to others, as long as there is memory for all requests already started.
            let isSlow = !clientMemory.isFull && !client.channel.hasUnread
            if hasAdvanced || isSlow { clientMemory.admitted = nil }
        }
        guard clientMemory.isScarce else { return }
        if client.charge.buffers > ClientBounds.scarceBytes, clientMemory.admitted !== client { pause(client) }
        admitNext(among: Self.admissionSearch)
    }

    /// Whether a paused connection can resume, which requires it to be below half of each limit.
    ///
    /// Requests that wait in its buffer are served even while memory is short. Its client may be waiting for their
    /// answers and send nothing more.
    func mayRead(_ client: ClientConnection) -> Bool {
        guard client.inFlight < ClientBounds.inFlight / 2, client.owedBytes < clientMemory.owedBound / 2 else {
            return false
        }
        return !clientMemory.isScarce || client.hasUnparsed || client.charge.buffers <= ClientBounds.scarceBytes
    }

    /// Resumes reading from a connection in the next pass.
    func resume(_ client: ClientConnection) {
        client.isPaused = false
        client.channel.setReading(true)
        clientMemory.resumed.append(client)
    }

    /// Handles the buffered requests of resumed connections. This runs in a separate pass so that their responses are
    /// flushed.
    func readResumed() {
        let resumed = clientMemory.resumed
        clientMemory.resumed = []
        loop.perform { [self] in
            for client in resumed where client.channel.isOpen { receive(from: client) }
        }
    }

    /// Lets one connection go on with a long request while memory is short: without that, many unfinished requests
    /// could block each other permanently.
    private func admitNext(among count: Int) {
        guard clientMemory.admitted == nil else { return }
        for _ in 0..<min(count, clients.count) {
            let place = clientMemory.nextAdmission % clients.count
            clientMemory.nextAdmission = place + 1
            guard let client = clients[place], client.isPaused, !client.channel.inbound.isEmpty,
                client.inFlight < ClientBounds.inFlight / 2, client.owedBytes < clientMemory.owedBound / 2,
                client.channel.hasUnread
            else { continue }
            clientMemory.admitted = client
            return resume(client)
        }
    }

    /// Disconnects stalled clients, largest memory use first, until half the memory is free.
    func lookAtClients(_ now: UInt64) {
        guard clientMemory.nextLook <= now else { return }
        var still: [ClientConnection] = []
        var isAnyPaused = false
        for case let client? in clients {
            if client.isPaused, mayRead(client) { resume(client) }
            if client.isPaused { isAnyPaused = true }
            if client.hasStoodStill(for: clientMemory.bounds.patienceNanoseconds, at: now) { still.append(client) }
        }
        let wasExceeded = clientMemory.isExceeded
        still.sort { $0.charge.total > $1.charge.total }
        for client in still where wasExceeded && clientMemory.isHalfTaken {
            counters.clientsDropped &+= 1
            forget(client)
        }
        if clientMemory.isScarce { admitNext(among: clients.count) } else { clientMemory.admitted = nil }
        let isOver = !wasExceeded && !isAnyPaused
        clientMemory.nextLook = isOver ? .max : now &+ ClientProgress.intervalNanoseconds
    }
}
