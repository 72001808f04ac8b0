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

@Suite("A server stall under load over a real socket", .serialized)
struct StallTests {
    private static let rate = 500.0
    private static let windowNanoseconds = 4_000_000_000.0
    private static let stallNanoseconds: UInt64 = 400_000_000

    /// Runs a load and returns its record with the actual length of the stall.
    private func load(_ arrival: [String]) async throws -> (record: TrialRecord, stallNanoseconds: Double) {
        // A starved load may end before it reaches the stall.
        for _ in 0..<4 {
            if case (let record, let stalled?) = try await attempt(arrival) { return (record, Double(stalled)) }
        }
        let (record, stalled) = try await attempt(arrival)
        return (record, Double(try #require(stalled)))
    }

    private func attempt(_ arrival: [String]) async throws -> (TrialRecord, stallNanoseconds: UInt64?) {
        // The warm-up has 250 operations, the window 2,000. Counted, not timed: a busy machine begins late.
        let server = try StallingServer(afterOperations: 600, nanoseconds: Self.stallNanoseconds)
        defer { server.stop() }
        return try await TemporaryFolder.with { folder in
            let result = try await Command.run(
                [
                    "run", "--connect", "127.0.0.1:\(server.port)", "--clients", "1", "--key-count", "10", "--duration",
                    "4s", "--warm-up", "500ms", "--no-judge", "--allow-debug",
                ] + arrival, in: folder)
            #expect(result.status == 5, "\(result.testDescription)")
            let results = try ResultsFolder.load(from: folder.appendingPathComponent("results/latest").path)
            return (try #require(results.records.first), server.stalledNanoseconds)
        }
    }

    private func percentile(_ histogram: LatencyHistogram?, _ percentile: Double) -> Double {
        histogram?.value(atPercentile: percentile).map { Double($0) } ?? .nan
    }

    /// Deviations from the theoretical latencies.
    ///
    /// Noise can't make a stall look shorter, so such deviations are grave. A busy machine can make it look longer.
    private struct Failures {
        var grave: [String] = []
        var slight: [String] = []
    }

    private func openLoopFailures() async throws -> Failures {
        let (record, stalled) = try await load(["--rate", "500", "--arrival", "constant"])
        let theory = StallModel(stallNanoseconds: stalled, windowNanoseconds: Self.windowNanoseconds)
        let all = record.allOperations
        var failures = Failures()
        if !record.arrivals.isBalanced { failures.grave.append(record.arrivals.sentence) }
        if all.completed != UInt64(Self.rate * 4) { failures.slight.append("\(all.completed) completed") }
        for quantile in [0.95, 0.97, 0.99, 0.995] {
            let expected = theory.latencyNanoseconds(atQuantile: quantile)
            let measured = percentile(all.latency, quantile * 100)
            let words = "p\(quantile * 100) is \(measured) where theory has \(expected)"
            if !(measured > 0.95 * expected - 10e6) { failures.grave.append(words) }
            if !(measured < 1.1 * expected + 40e6) { failures.slight.append(words) }
        }
        // Only one operation in 2,000 has the stall in its service time.
        if !(percentile(all.service, 99) < stalled / 4) { failures.slight.append("the service time shows the stall") }
        if !(percentile(all.service, 100) > 0.9 * stalled) { failures.grave.append("nobody met the stall") }
        return failures
    }

    private func closedLoopFailures() async throws -> Failures {
        let (record, stalled) = try await load(["--think", "2ms"])
        let latency = record.allOperations.latency
        var failures = Failures()
        if !(percentile(latency, 99) < stalled / 4) { failures.slight.append("p99 is \(percentile(latency, 99))") }
        if !(percentile(latency, 100) > 0.9 * stalled) { failures.grave.append("nobody met the stall") }
        return failures
    }

    /// Retries up to five times until a window is undisturbed.
    ///
    /// If the machine stays busy, as when all tests share two processors, only grave deviations fail. The harness's
    /// tests check the same behaviour exactly, without sockets.
    private func expectNone(_ attempt: () async throws -> Failures) async throws {
        for _ in 0..<5 {
            let failures = try await attempt()
            #expect(failures.grave.isEmpty)
            if failures.slight.isEmpty { return }
        }
        try #require(Self.isMachineBusy(), "on a machine with time to spare what theory says must show")
    }

    /// Whether more than one process wants each processor, by the last minute's load.
    private static func isMachineBusy() -> Bool {
        var loads = [0.0]
        return getloadavg(&loads, 1) == 1 && loads[0] > Double(sysconf(Int32(_SC_NPROCESSORS_ONLN)))
    }

    @Test(
        "a server stall gives the theoretical percentiles in an open loop, but barely shows in service times",
        .timeLimit(.minutes(20)))
    func openLoop() async throws {
        try await expectNone(openLoopFailures)
    }

    @Test("a server stall is hardly seen by a closed loop, which sends nothing meanwhile", .timeLimit(.minutes(20)))
    func closedLoop() async throws {
        try await expectNone(closedLoopFailures)
    }
}

/// A single-threaded Redis-protocol server on a free loopback port that stalls once, after a given number of
/// operations.
private final class StallingServer: Sendable {
    let port: UInt16
    private let stopper: Int32
    private let stalled = Atomic<UInt64>(0)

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
