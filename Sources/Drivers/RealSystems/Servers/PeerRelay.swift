import CSeccomp
import ByteCoding
import CLinux
import Dispatch
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit

/// Carries all traffic between the members of a managed cluster, so that it can be cut and delayed without root.
///
/// A cut holds a connection's bytes back, as TCP does while packets are lost, and drops datagrams. The relay finds a
/// connection's sender by the process that owns the socket, so it parses no protocol.
final class PeerRelay: LinkKeeper, @unchecked Sendable {  // confined to the loop
    /// Two connections, and the members at their far ends.
    private final class Pipe {
        /// The sender's, and once the other member has taken it, that one's.
        var channels: [Channel]
        /// The connection that the other member hasn't taken yet.
        var attempt: Channel?
        let members: [Int]
        /// Whether the sender's first bytes are still to come, and name its address.
        var awaitsAddress = false
        /// Whether the link has been cut since the sender connected. On a network, its handshake would still go on.
        var isHeldFromStart = false

        init(channels: [Channel], members: [Int]) { (self.channels, self.members) = (channels, members) }
    }

    /// The bytes that wait for one side, above which the other isn't read.
    private static let backlog = 1 << 20

    /// How long a member that doesn't listen is waited for. Its peer would try again after a refusal, but takes a
    /// connection that the relay has accepted and closed for a failure: a follower of ZooKeeper gives up its new leader.
    private static let connectNanoseconds: UInt64 = 1_000_000_000

    private let loop: EventLoop
    private let processes: @Sendable () -> [[pid_t]]
    private var owners: SocketOwners
    private var datagrams: [DatagramRelay] = []
    private let dials = PendingDials()
    private let ports: [[UInt16]]
    private let cutsAdapters: Bool
    /// Whether a ``CallFilter`` shows it each new connection.
    private let seesDials: Bool
    /// The member at each port that members have dialled past the relay, or may dial; nil for another program's port.
    private var portOwners: [UInt16: Int?] = [:]
    /// The same for the processes that listen at Unix sockets.
    private var processOwners: [pid_t: Int?] = [:]
    private let memberCount: Int
    private var listeners: [Int32] = []
    private var pipes: [ObjectIdentifier: Pipe] = [:]
    private var links = Links()
    private let relaysClients: Bool
    private var seen = LinkEvidence()
    /// The links that have ever carried traffic, in both directions.
    private var used: Set<Links.Direction> = []

    /// The links on which an adapter has ever dialled a member past the relay. It may still use that connection.
    private var directDials: Set<Links.Direction> = []

    /// Whether the present cut has stopped a new connection.
    private var hasStoppedDial = false

    /// An adapter loses its connections in a cut, so it has to dial again if it uses the relay.
    private var isCutIdle: Bool {
        guard !links.cuts.isEmpty else { return false }
        guard links.cuts.contains(where: { $0.from >= 0 && $0.to >= 0 }) else { return !hasStoppedDial }
        return !used.contains { links.isCut(from: $0.from, to: $0.to) }
    }

    /// - Parameter processes: returns the processes of each member.
    init(_ layout: Layout, uses: [PortUse], seesDials: Bool, processes: @escaping @Sendable () -> [[pid_t]]) throws {
        loop = try EventLoop(label: "coordbench.relay")
        owners = SocketOwners(processes)
        self.processes = processes
        ports = layout.ports
        cutsAdapters = layout.cutsAdapters
        self.seesDials = seesDials
        relaysClients = layout.relaysClients
        memberCount = layout.members.count
        for (member, ports) in layout.ports.enumerated() {
            for port in ports { portOwners[port] = member }
        }
        do {
            try loop.queue.sync {
                for (place, use) in uses.enumerated() where use != .clients || relaysClients {
                    let ports = layout.ports.map { $0[place] }
                    for (member, port) in ports.enumerated() { try listen(port, of: member, for: use) }
                    guard use == .gossip else { continue }
                    datagrams.append(
                        try DatagramRelay(
                            ports, on: loop, sender: sender(ofDatagramsFrom:), delay: delay(ofDatagramFrom:to:)))
                }
            }
        } catch {
            stop()
            throw error
        }
    }

    func change(_ change: @escaping @Sendable (inout Links) -> Void) {
        loop.ask { [self] in
            let former = (cuts: links.cuts, isIdle: isCutIdle)
            change(&links)
            if !links.cuts.isSuperset(of: former.cuts) {
                if former.isIdle { seen.hasIdleCut = true }
                hasStoppedDial = false
            }
            checkDirectDials()
            for pipe in pipes.values {
                slow(pipe)
                pump(pipe)
            }
        }
    }

    var evidence: LinkEvidence? {
        var evidence = loop.ask { [self] in seen }
        if loop.ask({ [self] in isCutIdle }) { evidence.hasIdleCut = true }
        // Listing all sockets may take seconds, for which the end of a cut would wait.
        if seesDials, loop.ask({ [self] in !links.cuts.isEmpty }) { return evidence }
        evidence.bypass = evidence.bypass ?? MemberSockets(of: processes()).directPairs.first
        evidence.failure = evidence.failure ?? bypassOfAdapter
        return evidence
    }

    /// Says that an adapter reaches a member in spite of the present cut; nil if none does.
    private var bypassOfAdapter: String? {
        let cuts = loop.ask { [self] in links.cuts }
        guard cutsAdapters, !cuts.isEmpty else { return nil }
        var owners = SocketOwners(processes)
        let direct = owners.directLinks().first { Links.isClient($0.from) && $0.to >= 0 && cuts.contains($0) }
        return direct.map(Self.words(onBypass:))
    }

    private static func words(onBypass link: Links.Direction) -> String {
        "an adapter has connected to node \(link.to) past the relay; it must dial only $ADDRESSES, "
            + "or the file needs 'network: hosts'"
    }

    private func checkDirectDials() {
        guard let link = directDials.intersection(links.cuts).min(by: { $0.to < $1.to }) else { return }
        seen.failure = seen.failure ?? Self.words(onBypass: link)
    }

    private func noteTraffic(from sender: Int, to member: Int) {
        seen.noteTraffic(from: sender, to: member, among: memberCount)
        used.formUnion([.init(from: sender, to: member), .init(from: member, to: sender)])
        guard sender == Links.stranger, links.isCut(from: sender, to: member) else { return }
        seen.mishap =
            "the relay couldn't tell who sent some messages, so the cut stopped them all; 'network: hosts' can tell"
    }

    /// Looking takes milliseconds, and matters only while a fault singles links out.
    private func sender(ofDatagramsFrom port: UInt16) -> Int {
        links.cuts.isEmpty && links.delays.isEmpty ? Links.stranger : owners.sender(ofDatagramsFrom: port)
    }

    /// Nil if the datagram is dropped.
    private func delay(ofDatagramFrom sender: Int, to member: Int) -> UInt64? {
        noteTraffic(from: sender, to: member)
        return links.isCut(from: sender, to: member) ? nil : links.lag(from: sender, to: member).nanoseconds
    }

    /// Takes note of a connection that a member or an adapter makes. Short ones never show in a list of sockets.
    private func noteDial(by member: Int, to target: sockaddr_in) {
        // The kernel takes 0.0.0.0 for this host, and 1 is the end of ::1.
        let address = UInt32(bigEndian: target.sin_addr.s_addr)
        guard address >> 24 == 127 || address <= 1 else { return }
        loop.perform { [self] in
            guard links.isImpaired || Links.isClient(member) else { return }
            let port = UInt16(bigEndian: target.sin_port)
            if portOwners[port] == nil { portOwners.updateValue(owners.listener(at: target), forKey: port) }
            if case let other?? = portOwners[port] { noteBypass(from: member, to: other) }
        }
    }

    /// The same for a Unix socket, which says who listens once it is connected.
    private func noteUnixDial(_ call: HeldCall) {
        guard let socket = call.copySocket() else { return }
        DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(20)) { [self] in
            // A `struct ucred`.
            var peer: (process: pid_t, user: uid_t, group: gid_t) = (0, 0, 0)
            var length = socklen_t(MemoryLayout.size(ofValue: peer))
            getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &length)
            Glibc.close(socket)
            let listener = peer.process
            guard listener > 0 else { return }
            loop.perform { [self] in
                if processOwners[listener] == nil {
                    processOwners.updateValue(processes().firstIndex { $0.contains(listener) }, forKey: listener)
                }
                if case let other?? = processOwners[listener] { noteBypass(from: call.member, to: other) }
            }
        }
    }

    private func noteBypass(from sender: Int, to member: Int) {
        if Links.isClient(sender) {
            directDials.insert(Links.Direction(from: sender, to: member))
            checkDirectDials()
        } else if sender != member, links.isImpaired(between: sender, member) {
            seen.bypass = (sender, member)
        }
    }

    private func slow(_ pipe: Pipe) {
        for (side, channel) in pipe.channels.enumerated() {
            channel.setLag(links.lag(from: pipe.members[side], to: pipe.members[1 - side]))
        }
    }

    func stop() {
        loop.queue.sync {
            for pipe in pipes.values { close(pipe) }
            loop.stop()
            for listener in listeners { Glibc.close(listener) }
            listeners = []
            datagrams = []
        }
    }

    // MARK: Connections

    private func listen(_ port: UInt16, of member: Int, for use: PortUse) throws {
        let listener = try Socket.listen(at: SocketAddress(host: Layout.relayHost, port: port), isOwn: true).fd
        listeners.append(listener)
        _ = try loop.watch(listener, interest: CLINUX_READABLE) { [self] _, _, _ in
            let began = MonotonicClock.now()
            defer { if MonotonicClock.now() > began + .milliseconds(500) { seen.hasLagged = true } }
            var accepted: [Int32] = []
            while let socket = Socket.accept(listener) { accepted.append(socket) }
            for socket in accepted {
                let source = sockaddr_in { _ = getpeername(socket, $0, $1) }
                let target = sockaddr_in { _ = getsockname(socket, $0, $1) }
                // The one port of a single Redis server is for peers and clients.
                let isForClients = (use == .clients || memberCount == 1) && !cutsAdapters
                let dialler = dials.take(from: source, to: port)
                let sender = isForClients ? Links.client : dialler ?? owners.sender(from: source, to: target)
                guard !Links.isClient(sender) || isForClients || use == .everyone || use == .clients else {
                    Glibc.close(socket)
                    continue
                }
                // At a port for clients, a sender that has gone may have been one.
                if sender != Links.stranger || use == .gossip { noteTraffic(from: sender, to: member) }
                let pipe = try? join(socket, of: sender, to: member, at: port)
                pipe?.awaitsAddress = use == .announcing
            }
        }
    }

    private func join(_ socket: Int32, of sender: Int, to member: Int, at port: UInt16) throws -> Pipe {
        let pipe = Pipe(channels: [try Channel(fd: socket, loop: loop)], members: [sender, member])
        pipe.channels[0].allowsHalfClose = true
        pipe.isHeldFromStart = links.isCut(from: sender, to: member)
        if pipe.isHeldFromStart { hasStoppedDial = true }
        pipes[ObjectIdentifier(pipe)] = pipe
        slow(pipe)
        connect(pipe, to: port, until: MonotonicClock.now() + Self.connectNanoseconds)
        return pipe
    }

    private func connect(_ pipe: Pipe, to port: UInt16, until end: UInt64) {
        guard MonotonicClock.now() < end else { return close(pipe) }
        let again = { [loop] in
            nonisolated(unsafe) let pipe = pipe
            DispatchQueue.global().asyncAfter(deadline: .now() + .milliseconds(20)) {
                loop.perform { self.connect(pipe, to: port, until: end) }
            }
        }
        guard let socket = try? Socket.connect(to: SocketAddress(host: Layout.host, port: port)),
            let far = try? Channel(fd: socket, loop: loop, isConnecting: true)
        else { return again() }
        pipe.attempt = far
        far.allowsHalfClose = true
        far.onClosed = again
        far.onConnected = { [unowned far] in
            let pump = { self.pump(pipe) }
            pipe.channels.append(far)
            self.slow(pipe)
            for channel in pipe.channels {
                (channel.onReadable, channel.onWritten, channel.onClosed) = (pump, pump, pump)
            }
            pump()
        }
    }

    /// Moves bytes in each direction that isn't cut, and after them the end of the connection.
    private func pump(_ pipe: Pipe) {
        guard pipe.channels.count == 2 else { return }
        guard pipe.channels.contains(where: \.isOpen) else { return close(pipe) }
        // An adapter loses its connections at once, as the load's own clients do.
        if Links.isClient(pipe.members[0]), links.isCut(from: pipe.members[0], to: pipe.members[1]) {
            return close(pipe)
        }
        // A sender that gives up during its handshake has sent nothing.
        if pipe.isHeldFromStart, !pipe.channels[0].isOpen || pipe.channels[0].hasInputEnded { return close(pipe) }
        if !links.isCut(from: pipe.members[0], to: pipe.members[1]) { pipe.isHeldFromStart = false }
        for (side, other) in [(0, 1), (1, 0)] {
            let (source, target) = (pipe.channels[side], pipe.channels[other])
            if !links.isCut(from: pipe.members[side], to: pipe.members[other]) {
                if target.isOpen { forward(source.inbound.readable, of: side == 0 ? pipe : nil, to: target) }
                source.inbound.removeAll()
                target.flush()
                if !source.isOpen, !target.hasOutput { return close(pipe) }
                if source.hasInputEnded, target.isOpen, !target.hasOutput { shutdown(target.fd, Int32(SHUT_WR)) }
            }
            source.setReading(source.inbound.count + target.outbound.count < Self.backlog)
        }
    }

    /// - Parameter pipe: the pipe if the bytes are from the member that has connected. An address that it announces
    ///   becomes the relay's, which is as long.
    private func forward(_ bytes: UnsafeRawBufferPointer, of pipe: Pipe?, to target: Channel) {
        guard let pipe, pipe.awaitsAddress, !bytes.isEmpty else { return target.outbound.write(raw: bytes) }
        pipe.awaitsAddress = false
        target.outbound.write(
            raw: Bytes(Array(bytes).replacing(Layout.host.utf8, with: Layout.relayHost.utf8, maxReplacements: 1)))
    }

    private func close(_ pipe: Pipe) {
        pipes[ObjectIdentifier(pipe)] = nil
        for channel in pipe.channels + [pipe.attempt].compactMap(\.self) {
            channel.close()
            (channel.onConnected, channel.onReadable, channel.onWritten, channel.onClosed) = ({}, {}, {}, {})
        }
    }

}

extension PeerRelay: CallWatcher {
    var watchedCalls: UInt32 { CSECCOMP_SOCKETS }

    func take(_ call: HeldCall) -> Bool {
        if call.facts.kind == CSECCOMP_CONNECT, call.isOfUnixSocket {
            noteUnixDial(call)
            return false
        }
        guard [CSECCOMP_CONNECT, CSECCOMP_BIND].contains(call.facts.kind), let (target, isMapped) = call.socketAddress
        else { return false }
        let isRelay = target.sin_addr.s_addr == inet_addr(Layout.relayHost)
        guard call.facts.kind == CSECCOMP_BIND else {
            if isRelay { dials.add(call, to: target.port) } else { noteDial(by: call.member, to: target) }
            return false
        }
        // A member that listens at the address which the others dial gets the one behind the relay.
        guard isRelay, call.member >= 0, ports[call.member].contains(target.port), let socket = call.copySocket() else {
            return false
        }
        let own = SocketAddress(host: (isMapped ? "::ffff:" : "") + Layout.host, port: target.port)
        let error = own.withSockaddr { bind(socket, $0, $1) } == 0 ? 0 : errno
        Glibc.close(socket)
        call.answer(error: error)
        return true
    }
}
