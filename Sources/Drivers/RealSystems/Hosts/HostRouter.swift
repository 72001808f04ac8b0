import ByteCoding
import CKeeper
import CLinux
import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit

/// Cuts and delays the links of a ``NamespaceNetwork``.
///
/// The kernel forwards the packets of sound links. It drops the others in silence, and a tap gets a copy of each. This
/// class sends the copies on late, or never. So it needs neither netem nor a tun device.
final class HostRouter: LinkKeeper, @unchecked Sendable {  // confined to the loop
    private static let head = Int(CHOSTS_FRAME_HEAD_BYTES)
    /// The place in a frame of the last byte of its IPv4 destination.
    private static let destinationPlace = head + 14 + 19
    private static let longestFrame = 68 << 10

    private let network: NamespaceNetwork
    private let loop: EventLoop
    private let routes: RouteSocket
    private let seed: UInt64
    /// For each host: the tap of its link, and its hardware address.
    private var taps: [Int: (socket: Int32, hardwareAddress: [UInt8])] = [:]
    /// For each host, those to which the kernel doesn't forward its packets.
    private var diverted: [Int: Set<Int>] = [:]
    private var lines: [Links.Direction: DelayLine] = [:]
    private var links = Links()
    private var seen = LinkEvidence()
    private var lostPackets = 0
    /// Whether the present cut has dropped a packet.
    private var hasDropped = false
    private var frame = [UInt8](repeating: 0, count: longestFrame)

    init(_ network: NamespaceNetwork, seed: UInt64) throws {
        self.network = network
        self.seed = seed
        routes = try network.routeSocket(of: nil)
        loop = try EventLoop(label: "coordbench.router")
        do {
            try loop.queue.sync { for host in network.hosts { try tap(host) } }
        } catch {
            stop()
            throw DeploymentError("the links between hosts can't be cut or delayed here: \(error)")
        }
    }

    private func tap(_ host: Int) throws {
        let socket = try network.socket(of: nil, domain: AF_PACKET, type: SOCK_RAW)
        taps[host] = (socket, network.hardwareAddress(of: host))
        guard chosts_tap(socket, network.device(to: host).index) == 0 else {
            throw DeploymentError(String(cString: strerror(errno)))
        }
        _ = try loop.watch(socket, interest: CLINUX_READABLE) { [self] _, _, _ in read(socket, of: host) }
    }

    func stop() {
        loop.queue.sync {
            loop.stop()
            for tap in taps.values { close(tap.socket) }
            taps = [:]
        }
    }

    var evidence: LinkEvidence? {
        loop.ask { [self] in
            lostPackets += taps.values.reduce(0) { $0 + Int(chosts_drops($1.socket)) }
            if lostPackets > 0, !lines.isEmpty {
                seen.mishap =
                    "the slow links lost \(lostPackets) packets, which adds latency; raise net.core.rmem_max, or lower the load"
            }
            var evidence = seen
            if !links.cuts.isEmpty, !hasDropped { evidence.hasIdleCut = true }
            return evidence
        }
    }

    func change(_ change: @escaping @Sendable (inout Links) -> Void) {
        loop.ask { [self] in
            let former = links.cuts
            change(&links)
            if !links.cuts.isSuperset(of: former) {
                if !hasDropped { seen.hasIdleCut = true }
                hasDropped = false
            }
            do {
                for host in network.hosts { try divert(from: host) }
            } catch {
                seen.failure = "the links couldn't be changed (\(error))"
            }
        }
    }

    /// A tap covers a link for as long as the kernel drops its packets, so that a slow link loses none.
    private func divert(from host: Int) throws {
        let impaired = network.hosts.filter {
            links.isCut(from: host, to: $0) || links.lag(from: host, to: $0) != LinkLag()
        }
        let wanted = Set(impaired).subtracting([host])
        let former = diverted[host] ?? []
        guard wanted != former else { return }
        try copy(from: host, to: wanted.union(former))
        for other in wanted.symmetricDifference(former) {
            try routes.setDropping(
                wanted.contains(other), from: network.device(to: host), to: network.addressBytes(of: other))
        }
        try copy(from: host, to: wanted)
        diverted[host] = wanted
    }

    private func copy(from host: Int, to others: Set<Int>) throws {
        let addresses = others.map { network.addressBytes(of: $0).reduce(UInt32(0)) { $0 << 8 | UInt32($1) } }
        guard chosts_filter(taps[host]?.socket ?? -1, addresses, Int32(addresses.count)) != 0 else { return }
        throw DeploymentError(String(cString: strerror(errno)))
    }

    private func read(_ tap: Int32, of host: Int) {
        for _ in 0..<256 {
            let count = recv(tap, &frame, Self.longestFrame, 0)
            guard count > Self.destinationPlace else { return }
            let direction = Links.Direction(from: host, to: network.hosts[Int(frame[Self.destinationPlace]) - 1])
            seen.noteTraffic(from: host, to: direction.to, among: network.nodes.count)
            if links.isCut(from: host, to: direction.to) { hasDropped = true } else { delay(count, in: direction) }
        }
    }

    /// Sends the first bytes of ``frame`` on when they are due.
    private func delay(_ count: Int, in direction: Links.Direction) {
        let line = lines[direction] ?? DelayLine(LinkLag(), seed: seed &+ UInt64(lines.count))
        lines[direction] = line
        line.lag = links.lag(from: direction.from, to: direction.to)
        guard let target = taps[direction.to], line.count < DelayLine.bound else { return lostPackets += 1 }
        frame.replaceSubrange(Self.head..<Self.head + 6, with: target.hardwareAddress)
        loop.alarms.set(at: line.add(Bytes(Array(frame[..<count])), at: MonotonicClock.now())) { [weak self] _ in
            let sent = line.take().withUnsafeBytes { send(target.socket, $0.baseAddress, $0.count, 0) }
            if sent < 0 { self?.lostPackets += 1 }
        }
    }
}
