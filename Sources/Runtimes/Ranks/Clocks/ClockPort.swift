import Foundation
import Glibc
import LoopbackRuntime
import Measurement

/// Tells other ranks the time of this host's monotonic clock, and asks them for theirs, in datagrams of 64 bytes.
///
/// MPI's messages are polled, which would add milliseconds to the uncertainty. A datagram without the run's token gets no
/// answer.
package final class ClockPort: Sendable {
    /// One round trip.
    package struct Probe {
        package let sent: UInt64
        package let reference: UInt64
        package let received: UInt64
    }

    private static let bytes = 64
    /// Where the token begins, after the times of the question and of the answer.
    private static let tokenOffset = 16

    package let address: SocketAddress
    private let token: ClusterSecret

    private let onFarewell: @Sendable (Int) -> Void

    /// Answers at a free port of an IPv4 address until the process ends.
    ///
    /// - Parameter onFarewell: called with a rank that says that it has left the job.
    package init(host: String, token: ClusterSecret, onFarewell: @escaping @Sendable (Int) -> Void) throws(RankError) {
        let socket = try Self.makeSocket()
        var (bound, length) = (sockaddr_in(), socklen_t(MemoryLayout<sockaddr_in>.size))
        guard SocketAddress(host: host, port: 0).withSockaddr({ bind(socket, $0, $1) }) == 0 else {
            defer { close(socket) }
            throw RankError("can't listen at \(host): \(String(cString: strerror(errno)))")
        }
        Self.withAddress(&bound) { _ = getsockname(socket, $0, &length) }
        address = SocketAddress(host: host, port: UInt16(bigEndian: bound.sin_port))
        (self.token, self.onFarewell) = (token, onFarewell)
        Thread.detachNewThread { self.answer(on: socket) }
    }

    private static func makeSocket() throws(RankError) -> Int32 {
        let socket = socket(AF_INET, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard socket >= 0 else { throw RankError("no socket for clock probes: \(String(cString: strerror(errno)))") }
        return socket
    }

    private static func withAddress<Value>(
        _ address: inout sockaddr_in, _ body: (UnsafeMutablePointer<sockaddr>) -> Value
    ) -> Value {
        withUnsafeMutablePointer(to: &address) { $0.withMemoryRebound(to: sockaddr.self, capacity: 1, body) }
    }

    private func hasToken(_ packet: UnsafeMutableRawBufferPointer) -> Bool {
        token.matches(
            UnsafeRawBufferPointer(rebasing: packet.dropFirst(Self.tokenOffset).prefix(token.text.utf8.count)))
    }

    private func answer(on socket: Int32) {
        let packet = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.bytes, alignment: 8)
        while true {
            var (sender, length) = (sockaddr_in(), socklen_t(MemoryLayout<sockaddr_in>.size))
            Self.withAddress(&sender) { sender in
                guard recvfrom(socket, packet.baseAddress, Self.bytes, 0, sender, &length) == Self.bytes,
                    hasToken(packet)
                else { return }
                guard packet.load(as: UInt64.self) != 0 else {
                    return onFarewell(packet.load(fromByteOffset: 8, as: Int.self))
                }
                packet.storeBytes(of: MonotonicClock.now(), toByteOffset: 8, as: UInt64.self)
                sendto(socket, packet.baseAddress, Self.bytes, 0, sender, length)
            }
        }
    }

    /// Tells another rank that this one has left the job, which MPI can't carry any more. The packet has no time.
    package func sayFarewell(to other: SocketAddress, as rank: Int) {
        guard let socket = try? Self.makeSocket() else { return }
        defer { close(socket) }
        let start = [0, rank].withUnsafeBytes { Array($0) } + token.text.utf8
        let packet = start + repeatElement(0, count: Self.bytes - start.count)
        _ = other.withSockaddr { Int32(sendto(socket, packet, packet.count, 0, $0, $1)) }
    }

    /// Probes another rank's port a number of times, one after the other. It ends early after `misses` probes without
    /// an answer in 50 ms.
    package func probe(_ other: SocketAddress, count: Int, misses: Int) -> [Probe] {
        guard let socket = try? Self.makeSocket() else { return [] }
        defer { close(socket) }
        guard other.withSockaddr({ connect(socket, $0, $1) }) == 0 else { return [] }
        var packet = [UInt8](repeating: 0, count: Self.bytes)
        var (probes, missed) = ([Probe](), 0)
        while probes.count < count, missed < misses {
            if let probe = packet.withUnsafeMutableBytes({ roundTrip(on: socket, $0) }) {
                probes.append(probe)
            } else {
                missed += 1
            }
        }
        return probes
    }

    private func roundTrip(on socket: Int32, _ packet: UnsafeMutableRawBufferPointer) -> Probe? {
        UnsafeMutableRawBufferPointer(rebasing: packet[Self.tokenOffset...]).copyBytes(from: token.text.utf8)
        packet.storeBytes(of: MonotonicClock.now(), as: UInt64.self)
        send(socket, packet.baseAddress, Self.bytes, 0)
        var descriptor = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
        guard poll(&descriptor, 1, 50) > 0,
            recv(socket, packet.baseAddress, Self.bytes, Int32(MSG_DONTWAIT)) == Self.bytes,
            hasToken(packet)
        else { return nil }
        // A late answer to an earlier question names that one's time.
        return Probe(
            sent: packet.loadUnaligned(as: UInt64.self),
            reference: packet.loadUnaligned(fromByteOffset: 8, as: UInt64.self), received: MonotonicClock.now())
    }
}
