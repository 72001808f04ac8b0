import Records
import ByteCoding
import Foundation
import Glibc
import Harness
import Measurement
import RESP
import Statistics
import Synchronization
import Testing
import Tier

/// The harness's tests check the percentiles against theory, in virtual time. These hold however busy the machine is.
@Suite("A server stall under load over a real socket", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct StallTests {
    private static let gapNanoseconds = 4e6

    /// Runs 300 operations on one connection, and returns their figures with the actual length of the stall and the
    /// latest times of their answers.
    private func load(_ arrival: String) async throws -> (
        all: OperationRecord, stall: Double, window: Double, answers: [UInt64]
    ) {
        let server = try StallingServer(afterOperations: 60, nanoseconds: 400_000_000)
        defer { server.stop() }
        let record = try await RealRun.showing(
            "--connect 127.0.0.1:\(server.port) --clients 1 --key-count 10 --warm-up 0s --timeout 60s --no-judge "
                + "--mix get \(arrival)"
        ) { $0.arrivals.completed == 300 }.records[0]
        let stall = Double(try #require(server.stalledNanoseconds))
        return (record.allOperations, stall, Double(record.windowNanoseconds), try server.latestAnswers(count: 300))
    }

    private func sum(_ histogram: LatencyHistogram?) -> Double { (histogram?.mean ?? .nan) * 300 }

    @Test("in an open loop, each arrival during the stall has its rest as latency, and only one as service time")
    func openLoop() async throws {
        let (all, stall, _, answers) = try await load("--rate 250 --arrival constant")
        for share in [0.25, 0.5, 0.75] {
            let arrivals = min(200, (1 - share) * stall / Self.gapNanoseconds)
            #expect(Double(all.latency.count(above: UInt64(share * stall))) >= arrivals - 2, "\(share)")
        }
        // One user serves the arrivals in turn, so its service times fit between the first arrival and the last answer.
        let span = 300 * Self.gapNanoseconds + Double(try #require(all.latency.max))
        #expect((stall...1.01 * span).contains(sum(all.service)))
        // The first arrival isn't due before the window begins, the next ones follow a gap apart, and each is answered
        // before the server sees the command after it.
        let longest = answers.enumerated().map { Double($1) - Double($0) * Self.gapNanoseconds }
        #expect(sum(all.latency) <= 1.01 * longest.reduce(0, +))
    }

    @Test("a closed loop meets the stall once, and its latencies and pauses fit into the window")
    func closedLoop() async throws {
        let (all, stall, window, _) = try await load("--think 2ms")
        #expect(Double(try #require(all.latency.max)) >= 0.99 * stall)
        let pauses = 299 * 2e6
        #expect(sum(all.latency) + pauses <= 1.01 * window)
    }
}

/// A single-threaded Redis-protocol server on a free loopback port that stalls once, after a given number of
/// operations.
private final class StallingServer: Sendable {
    let port: UInt16
    private let stopper: Int32
    private let stalled = Atomic<UInt64>(0)
    /// When each command on a key of the load arrived.
    private let arrivals = Mutex<[(isRead: Bool, time: UInt64)]>([])

    /// The measured length of the stall, or nil if it hasn't happened yet.
    var stalledNanoseconds: UInt64? {
        let value = stalled.load(ordering: .acquiring)
        return value > 0 ? value : nil
    }

    init(afterOperations count: Int, nanoseconds: UInt64) throws {
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isBound = withUnsafeMutablePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, length) == 0 && listen(listener, 64) == 0 && getsockname(listener, $0, &length) == 0
            }
        }
        try #require(isBound)
        port = UInt16(bigEndian: address.sin_port)
        var ends: [Int32] = [-1, -1]
        try #require(pipe(&ends) == 0)
        stopper = ends[1]
        let stop = ends[0]
        Thread.detachNewThread { [self] in serve(listener, stop, count, nanoseconds) }
    }

    func stop() { close(stopper) }

    /// For each of the first reads, the time from the last write of the preload to the command after that read.
    func latestAnswers(count: Int) throws -> [UInt64] {
        let all = arrivals.withLock { $0 }
        let first = try #require(all.firstIndex { $0.isRead })
        try #require(first > 0 && first + count < all.count)
        return all[first + 1...first + count].map { $0.time - all[first - 1].time }
    }

    private func serve(_ listener: Int32, _ stop: Int32, _ count: Int, _ nanoseconds: UInt64) {
        var sockets: [Int32] = []
        var inbound: [Int32: [UInt8]] = [:]
        var operations = 0
        defer { for descriptor in sockets + [listener, stop] { close(descriptor) } }
        while true {
            var waiting = ([stop, listener] + sockets).map { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }
            guard poll(&waiting, nfds_t(waiting.count), -1) > 0 else { continue }
            if waiting[0].revents != 0 { return }
            if waiting[1].revents != 0 {
                let accepted = accept(listener, nil, nil)
                if accepted >= 0 { sockets.append(accepted) }
            }
            for ready in waiting.dropFirst(2) where ready.revents != 0 {
                var chunk = [UInt8](repeating: 0, count: 64 << 10)
                let received = recv(ready.fd, &chunk, chunk.count, 0)
                guard received > 0 else {
                    close(ready.fd)
                    sockets.removeAll { $0 == ready.fd }
                    inbound[ready.fd] = nil
                    continue
                }
                var bytes = (inbound[ready.fd] ?? []) + chunk[..<received]
                answer(&bytes, on: ready.fd) { isOperation in
                    guard isOperation, stalledNanoseconds == nil else { return }
                    operations += 1
                    if operations > count { standStill(nanoseconds) }
                }
                inbound[ready.fd] = bytes
            }
        }
    }

    private func standStill(_ nanoseconds: UInt64) {
        let start = MonotonicClock.now()
        while MonotonicClock.now() < start + nanoseconds {
            usleep(UInt32((start + nanoseconds - min(start + nanoseconds, MonotonicClock.now())) / 1_000) + 1)
        }
        stalled.store(MonotonicClock.now() - start, ordering: .releasing)
    }

    /// Answers all complete commands, calling `taken` before each one other than INFO.
    private func answer(_ bytes: inout [UInt8], on descriptor: Int32, taken: (Bool) -> Void) {
        let parser = RESPCommandParser()
        var position = 0
        while position < bytes.count {
            var reply = ""
            let consumed = bytes[position...].withUnsafeBytes { region -> Int in
                guard let step = try? parser.parse(region) else { return region.count }
                switch step {
                case .needMore: return 0
                case .nothing(let consumed): return consumed
                case .command(let command, let consumed):
                    if command.matches("INFO") {
                        reply = "$20\r\nredis_version:stall\n\r\n"
                    } else {
                        if String(decoding: region.prefix(consumed), as: UTF8.self).contains(/:k\d+\r\n/) {
                            arrivals.withLock { $0.append((command.matches("GET"), MonotonicClock.now())) }
                        }
                        taken(true)
                        reply = command.matches("GET") ? "$-1\r\n" : "+OK\r\n"
                    }
                    return consumed
                }
            }
            guard consumed > 0 else { break }
            position += consumed
            let out = Array(reply.utf8)
            _ = send(descriptor, out, out.count, Int32(MSG_NOSIGNAL))
        }
        bytes.removeFirst(position)
    }
}
