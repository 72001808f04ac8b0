import ByteCoding
import CLinux
import Glibc
import Measurement
import ProtocolKit
import RESP

/// Runs one node on sockets and disk: a loop, links to its peers, a port for Redis clients, a write-ahead log.
///
/// It is compiled once for all systems; only ``HostedNode`` knows the types of the node.
///
/// Everything is confined to the loop's queue. A pass steps the node with all socket input and then `passEnded`, writes
/// one buffer to each peer and client, and submits one batch to the log. The next batch accumulates while one is being
/// synced.
public final class NodeHost: @unchecked Sendable {  // everything mutable is confined to the loop
    /// How long a node leaves the first election to the first node.
    private static let yieldNanoseconds = UInt64.seconds(3)

    /// The node's configuration.
    public let configuration: NodeConfiguration
    /// Where its peers reach it.
    public let peerAddress: SocketAddress
    /// Where its clients reach it.
    public let clientAddress: SocketAddress
    /// Called on the loop when the node halts, with the reason.
    public var onHalt: @Sendable (String) -> Void = { _ in }
    /// Called on the loop when the node has reached the point at which a fault ends it.
    var onCrash: @Sendable () -> Void = {}

    let loop: EventLoop
    private let node: NodeCalls
    var timers = TimerTable()
    /// Until when the node's timers wait, unless it learns of a leader; 0 once they run.
    private(set) var timersHeldUntil: UInt64 = 0
    var peers: ContiguousArray<Peer>
    var clients: ContiguousArray<ClientConnection?> = []
    var freeClients: [Int] = []
    /// Accepted connections that haven't said which peer they are.
    var strangers: [Channel] = []
    var clientCount = 0
    var nextConnection: UInt64 = 1
    var dirtyClients: ContiguousArray<ClientConnection> = []
    var clientMemory = ClientMemory()
    var counters = NodeCounters()
    private(set) var isStarted = false
    private(set) var isStopped = false
    var hasNewInput = false
    let parser = RESPCommandParser()
    var plantedDelay: PlantedDelay?
    /// Nil unless the node has been slowed down.
    var strained: StrainedNode?
    var snapshotWatch = SnapshotWatch()
    /// The named point at which a fault ends the node.
    private var crashPoint: String?
    /// How far faults have moved the node's wall clock, in nanoseconds modulo 2⁶⁴.
    private var clockOffset: UInt64 = 0

    /// The system error that halted the node. Read it once the node is stopped.
    private(set) var failure: RuntimeError?
    let log: WriteAheadLog?
    let incarnation: UInt64
    var memorySnapshot = MemorySnapshot()
    /// The last ticket that the node was given.
    var issued = Ticket.none
    /// The last ticket that is durable.
    var durable = Ticket.none
    /// The last ticket of the batch that the log is writing.
    var submitted = Ticket.none
    var isLogBusy = false
    /// Whether a message, response or notice is waiting for a ticket.
    var isHolding = false
    private let peerListener: Int32
    private let clientListener: Int32
    private var listenerSlots: [(fd: Int32, slot: Int)] = []

    /// Creates the host of one node of a system.
    package typealias Factory = @Sendable (NodeConfiguration) throws(RuntimeError) -> NodeHost

    /// Opens the log and the listening sockets; ``start(addresses:)`` makes the node live.
    public convenience init<Node: ProtocolNode>(
        _ node: Node, configuration: NodeConfiguration, loop: EventLoop
    ) throws(RuntimeError) {
        try self.init(HostedNode(node).calls, configuration, loop)
    }

    /// The host of a system's node, on a loop of its own.
    public convenience init<System: ClusterSystem>(
        _ system: System, configuration: NodeConfiguration
    ) throws(RuntimeError) {
        let node = system.makeNode(configuration.id, members: configuration.members)
        try self.init(HostedNode(node).calls, of: System.self, configuration)
    }

    @inline(never)
    private convenience init(
        _ node: NodeCalls, of system: any ClusterSystem.Type, _ configuration: NodeConfiguration
    ) throws(RuntimeError) {
        var configuration = configuration
        (configuration.system, configuration.linksOnDemand) = (system.descriptor.name, system.linksOnDemand)
        try self.init(node, configuration, try EventLoop(label: "coordbench.node.\(configuration.id)"))
    }

    private init(_ node: NodeCalls, _ configuration: NodeConfiguration, _ loop: EventLoop) throws(RuntimeError) {
        self.node = node
        self.configuration = configuration
        self.loop = loop
        plantedDelay = configuration.plantedDelay
        clientMemory.bounds = configuration.clientMemory
        peers = ContiguousArray(configuration.members.map { Peer(id: $0) })
        if configuration.durability == .memory {
            log = nil
            incarnation = configuration.memoryIncarnation
        } else {
            guard let folder = configuration.dataFolder else {
                preconditionFailure("a durable node needs a data folder")
            }
            let identity = LogFormat.Identity(cluster: configuration.cluster, node: configuration.id.rawValue)
            let log = try WriteAheadLog(
                folder: folder, identity: identity, durability: configuration.durability,
                segmentBytes: configuration.segmentBytes,
                faults: configuration.logFaults, replaces: configuration.isReplacement)
            self.log = log
            incarnation = log.currentIncarnation
        }
        (peerListener, peerAddress) = try Socket.listen(on: configuration.peerAddress)
        do {
            (clientListener, clientAddress) = try Socket.listen(on: configuration.clientAddress)
        } catch {
            close(peerListener)
            throw error
        }
        do {
            try log?.describeHolder(
                "node \(configuration.id) of \(configuration.system) with clients at \(clientAddress)")
        } catch {
            close(peerListener)
            close(clientListener)
            throw error
        }
    }

    /// The node's addresses.
    public var memberAddress: MemberAddress {
        MemberAddress(id: configuration.id, peer: peerAddress, client: clientAddress).knowing(configuration.secret)
    }

    /// Makes the node live, on its loop's queue.
    public func start(addresses: [MemberAddress]) {
        loop.perform { [self] in
            learn(addresses)
            loop.onPassEnd { [unowned self] in endPass() }
            loop.onTimer(next: { [unowned self] in nextDeadline() }) { [unowned self] in timersDue($0) }
            loop.onTimer(next: { [unowned self] in clientMemory.nextLook }) { [unowned self] in lookAtClients($0) }
            listen(peerListener) { [unowned self] in acceptPeer($0) }
            listen(clientListener) { [unowned self] in acceptClient($0) }
            isStarted = true
            let yields =
                configuration.yieldsToFirstNode && configuration.id != configuration.members.first
                && status.role != ClusterRoles.dataNode
            step(.start(recovery()))
            // A node that votes from its start, as in Zab, has no election to put off. Its first votes are lost before
            // the links are up, and it needs its timer to send them again.
            if yields, counters.events[Int(ProtocolEvent.electionStarted.rawValue)] == 0 {
                timersHeldUntil = MonotonicClock.now() + Self.yieldNanoseconds
            }
            dialPeers()
        }
    }

    private func recovery() -> Recovery {
        var recovery = Recovery(
            incarnation: incarnation, seed: configuration.seed &+ incarnation &* 0x9E37_79B9_7F4A_7C15,
            hardState: log?.recovered.hardState, snapshot: log?.recoveredSnapshot,
            log: log?.recovered.records ?? [])
        // The former process's memory is gone. A single-node cluster starts afresh: no other node relies on its
        // promises, and none could bring it up to date.
        let hasForgotten = incarnation > 1 && configuration.members.count > 1
        recovery.isReplacement = log?.isReplacement ?? (configuration.isReplacement || hasForgotten)
        return recovery
    }

    private func listen(_ fd: Int32, _ accept: @escaping (Int32) -> Void) {
        do {
            let slot = try loop.watch(fd, interest: CLINUX_READABLE) { _, _, _ in
                for _ in 0..<64 {
                    guard let accepted = Socket.accept(fd) else { break }
                    accept(accepted)
                }
            }
            listenerSlots.append((fd, slot))
        } catch {
            halt(error)
        }
    }

    /// Learns where members have moved to.
    public func setAddresses(_ addresses: [MemberAddress]) {
        loop.perform { [self] in learn(addresses) }
    }

    // MARK: Shutdown

    /// Ends the node: sockets closed, log closed. Waits for a sync in progress.
    public func stop() {
        loop.queue.sync {
            shutDown()
            loop.stop()
        }
        log?.close()
    }

    private func shutDown() {
        guard !isStopped else { return }
        isStopped = true
        for (fd, slot) in listenerSlots {
            loop.unwatch(fd, slot: slot)
            close(fd)
        }
        if listenerSlots.isEmpty {
            close(peerListener)
            close(clientListener)
        }
        for peer in peers {
            peer.channel?.close()
            peer.incoming?.close()
        }
        for client in clients { client?.channel.close() }
        clients.removeAll()
    }

    func halt(_ error: RuntimeError) {
        if !isStopped { failure = error }
        halt("\(error)")
    }

    func halt(_ reason: String) {
        guard !isStopped else { return }
        shutDown()
        onHalt(reason)
    }

    /// Kills the node, as if by SIGKILL, when it next reaches a crash point; nil cancels this.
    public func crash(at point: String?) {
        loop.perform { [self] in
            crashPoint = point
            node.awaitAtPoints(point != nil)
        }
    }

    /// Moves the wall clock that the node sees. The machine's clock stays as it is.
    func moveClock(byNanoseconds jump: Int64) {
        loop.perform { [self] in clockOffset &+= UInt64(bitPattern: jump) }
    }

    func reach(_ point: String) {
        guard point == crashPoint, !isStopped else { return }
        // Flush messages sent before the crash point, as if each had been written with its own system call.
        for channel in peers.compactMap(\.channel) + dirtyClients.map(\.channel) {
            channel.onClosed = {}
            channel.flush()
        }
        onCrash()
        shutDown()
    }

    // MARK: Passes

    var now: Now { Now(monotonic: MonotonicClock.now(), wall: MonotonicClock.wall() &+ clockOffset) }

    var status: NodeStatus { node.status() }

    var ownCounts: [String: UInt64] { node.ownCounts() }

    /// Steps the node and executes its effects.
    func step(_ event: NodeEvent) {
        guard !isStopped else { return }
        hasNewInput = true
        node.step(event, self)
    }

    func objection(to command: RESPCommand) -> CommandError? { node.objection(command) }

    func takeRequests(of client: ClientConnection) { node.takeRequests(client, self) }

    func takeMessages(on channel: Channel, from peer: NodeID) throws(WireError) {
        try node.takeMessages(channel, peer, self)
    }

    private func endPass() {
        guard isStarted, !isStopped else { return }
        if timersHeldUntil != 0, status.leader != nil || MonotonicClock.now() >= timersHeldUntil { timersHeldUntil = 0 }
        var rounds = 0
        while hasNewInput, rounds < 16 {
            hasNewInput = false
            rounds += 1
            node.step(.passEnded, self)
            if isStopped { return }
            if configuration.durability != .synced { persistAtOnce() }
        }
        flush()
        if configuration.durability == .synced {
            submitToLog()
            if hasNewInput { return endPass() }
        }
    }

    private func nextDeadline() -> UInt64 {
        peers.reduce(max(timers.next, timersHeldUntil)) { min($0, $1.redialAt) }
    }

    private func timersDue(_ now: UInt64) {
        for place in peers.indices where peers[place].redialAt <= now {
            peers[place].redialAt = .max
            dial(place)
        }
        var fired = 0
        while fired < 1024, now >= timersHeldUntil, let timer = timers.popDue(now) {
            fired += 1
            step(.timer(timer))
        }
    }
}
