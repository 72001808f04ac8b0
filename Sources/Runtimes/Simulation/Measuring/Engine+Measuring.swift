import ByteCoding
import ProtocolKit
import Workload

/// The state that only a measured run has.
struct MeasuredState: ~Copyable {
    /// A request that waits for a node of limited capacity.
    struct QueuedRequest {
        var request: Bytes
        var token: RequestToken
        var incarnation: UInt64
    }

    static let mostSnapshots = 1 << 16

    var surroundings = Surroundings()
    var hasSlowLinks = false
    var hasFaults = false
    var requests = Slab<QueuedRequest>()
    var logBytes = UInt64(0)
    /// The number of an operator's orders, and the reason for each that was refused, by its position.
    var orders = UInt64(0)
    var refusals: [UInt64: String] = [:]
    var snapshots: [(span: Range<UInt64>, bytes: Int)] = []
}

/// The state of a host that only a measured run has. A crash resets it.
struct MeasuredHost {
    /// Whether the node waits for a sync on its event loop.
    var isBlocked = false
    /// The bytes that the sync under way writes.
    var syncingBytes = 0
    var busyUntil = UInt64(0)
    /// Requests that arrived during a pause, and have no place in the node's queue yet.
    var unread: [MeasuredState.QueuedRequest] = []
    var snapshotBegan = UInt64(0)
    /// The size of the snapshot that the sync under way stores, if it stores one.
    var snapshotBytes: Int?
}

extension Engine {
    func surround(with surroundings: Surroundings) {
        (measured.surroundings, measured.hasSlowLinks) = (surroundings, surroundings.hasSlowLinks)
        network.capacityBytesPerSecond = surroundings.linkBytesPerSecond
    }

    // MARK: Users

    @usableFromInline
    func noteAttempt(of user: Int, kind: Int) { if phase == .chaos { load?.sent(by: user, kind: kind, at: now) } }

    /// Asks the load whether a user tries its operation again.
    @usableFromInline
    func repeats(_ user: Int, after ending: Ending) -> Bool {
        guard phase == .chaos, let load else { return false }
        users[user].ending = ending
        guard load.retries(user, after: ending, in: SimulatedRun(engine: self)) else { return false }
        underWay -= 1
        users[user].isWaiting = false
        return true
    }

    // MARK: Links

    /// Draws the time that the surroundings add to a message between two nodes or clients.
    func addedDelay(from: Int, to: Int, _ random: inout SeededGenerator) -> UInt64 {
        let jitter = measured.surroundings.jitterNanoseconds
        return measured.surroundings.delay(from: from, to: to) + (jitter > 0 ? random.below(jitter + 1) : 0)
    }

    // MARK: Disks

    @usableFromInline
    func beginSnapshot(_ mark: SnapshotMark, _ host: Host) {
        host.disk.beginSnapshot(mark)
        host.measured.snapshotBegan = now
    }

    /// Counts the bytes of a sync that begins. As on sockets, a small batch that an answer waits for blocks the node.
    func measureSync(_ host: Host) {
        var bytes = 0
        for write in host.disk.waiting {
            if case .snapshot = write {
                host.measured.snapshotBytes = write.byteCount
            } else {
                bytes += write.byteCount
            }
        }
        if options.durability != .memory { measured.logBytes += UInt64(bytes) }
        host.measured.syncingBytes = bytes + (host.measured.snapshotBytes ?? 0)
        host.measured.isBlocked = options.durability == .synced && !host.held.isEmpty && bytes <= SlowDisk.promptBytes
    }

    /// Draws the time that the surroundings add to the sync under way.
    func addedSync(_ host: Host) -> UInt64 {
        guard load != nil else { return 0 }
        return measured.surroundings.disk.addedNanoseconds(bytes: host.measured.syncingBytes, &host.diskRandom)
    }

    func endMeasuredSync(_ index: Int, _ host: Host) {
        if let bytes = host.measured.snapshotBytes.take(), measured.snapshots.count < MeasuredState.mostSnapshots {
            measured.snapshots.append((min(now, host.measured.snapshotBegan)..<now, bytes))
        }
        (host.measured.isBlocked, host.measured.syncingBytes) = (false, 0)
        guard host.inboxHead < host.inbox.count, !host.isPassScheduled else { return }
        host.isPassScheduled = true
        queue.push(.pass, at: now, target: index, payload: 0)
    }

    // MARK: Capacity

    /// Queues a request at a node of limited capacity, or refuses it.
    func queueRequest(_ request: Bytes, _ token: RequestToken, at index: Int) {
        let host = hosts[index]
        let queued = MeasuredState.QueuedRequest(request: request, token: token, incarnation: host.incarnation)
        guard !host.isPaused else { return host.measured.unread.append(queued) }
        guard let capacity = measured.surroundings.capacity else {
            return deliver(.request(request, token), to: index, cause: Cause())
        }
        guard let due = capacity.admit(at: now, busyUntil: &host.measured.busyUntil) else {
            var writer = ByteWriter(capacity: 64)
            Refusal.overloaded.encode(into: &writer) { _ in nil }
            coverage.events[Int(ProtocolEvent.refused.rawValue)] &+= 1
            return answer(writer.bytes(), from: index, to: token, cause: Cause())
        }
        queue.push(.served, at: due, target: index, payload: measured.requests.insert(queued))
    }

    func requestServed(_ slot: UInt32, at index: Int) {
        let queued = measured.requests.take(slot)
        // A node forgets the requests of a connection that has ended.
        guard hosts[index].incarnation == queued.incarnation,
            connections[Int(queued.token.connection.rawValue) - 1].isOpenAtNode
        else { return }
        deliver(.request(queued.request, queued.token), to: index, cause: Cause())
    }

    /// Queues the requests that arrived while a node was paused.
    func readUnread(_ index: Int) {
        let unread = hosts[index].measured.unread
        hosts[index].measured.unread = []
        for queued in unread where connections[Int(queued.token.connection.rawValue) - 1].isOpenAtNode {
            queueRequest(queued.request, queued.token, at: index)
        }
    }
}
