import ProtocolKit
import Records
import Testing
import Verification

@testable import Reporting

@Suite("The summary of a sweep")
struct SweepTests {
    /// One system under 1, 4, 16 and more clients.
    private static func line(_ name: String, _ rates: [Double], noise: Double = 0.005) -> [TrialRecord] {
        rates.enumerated().map { step, rate in
            TrialRecord.made(name, rate: rate) { $0.clients = 1 << (2 * step) }.inTurns(
                [1 - noise, 1 + noise], firstTrial: step)
        }
    }

    @Test(
        "it says where a system stops scaling",
        arguments: [
            ([1_000.0, 4_000, 9_000, 20_000], "raft still gained at 64 clients."),
            ([1_000, 4_000, 9_000, 9_500], "raft levelled off at 16 clients."),
            ([1_000, 9_000, 7_000, 3_000], "raft peaked at 4 clients, and then fell."),
            ([9_000, 9_100, 8_900, 9_300], "raft gained little beyond 1 client."),
        ])
    func scaling(rates: [Double], expected: String) {
        #expect(Self.line("raft", rates).boards.map(\.conclusion) == [expected])
    }

    @Test("a change of order is stated only if the blocks show both leads", arguments: [(0.005, true), (0.7, false)])
    func overtaking(noise: Double, isShown: Bool) {
        let records = Self.line("raft", [2_000, 4_000, 6_000], noise: noise) + Self.line("zab", [1_000, 4_000, 9_000])
        #expect(records.glance.contains("raft led at 1 client, and zab overtook it by 16 clients.") == isShown)
    }

    @Test("a point that is wrong, or that the generator limited, gives no limit of the system")
    func unsoundPoints() {
        var records = Self.line("raft", [1_000, 9_000, 9_100])
        records[2].validity.refuse(.generatorLimited, "busy")
        #expect(records.boards[0].conclusion.contains("no valid figure at 16 clients"))
        records[1] = records[1].violated
        #expect(records.boards[0].conclusion == "raft broke a promise at 4 clients.")
    }

    @Test("all lines have one scale, and no width drops a point", arguments: [30, 50, 80])
    func narrow(width: Int) {
        let rates = (1...7).map { Double($0) * 1_000 }
        let board = (Self.line("raft", rates) + Self.line("multi-paxos", rates.map { $0 * 10 })).boards[0]
        let lines = board.lines(in: TextStyle(width: width))
        #expect(board.rows.map(\.series.last) == [0.1, 1])
        #expect(lines.allSatisfy { $0.count <= width })
        for cell in board.rows.flatMap(\.cells) { #expect(lines.contains { $0.contains(cell) }, "\(lines)") }
    }

    @Test("a sweep of virtual nodes says how many are enough")
    func option() {
        let records = [(256, 1.08), (16, 1.5), (64, 1.2), (1_024, 1.04)].map { count, fullest in
            TrialRecord.made(
                "ring[vnodes=\(count)]", family: .placement, subject: .function, mix: "lookup",
                extras: ["balance_max_over_mean": fullest, "lookup_ns": 9]
            ) { $0.clients = 1 }
        }
        #expect(records.boards[0].rows.map(\.label) == [16, 64, 256, 1_024].map { "vnodes=\($0)" })
        #expect(records.boards[0].conclusion.hasSuffix("from vnodes=256 on."))
    }

    @Test("a lock's lone client is excused only by contended trials of that lock")
    func uncontended() {
        func lock(_ name: String, _ clients: Int) -> TrialRecord {
            TrialRecord.made(name, family: .locks, subject: .threads, mix: "acquire") { $0.clients = clients }
        }
        let unknown = Verdict.unknown(reason: "no contention")
        let lone = lock("mcs", 1).judged(unknown)
        #expect([lone, lock("mcs", 4)].unproved.isEmpty && [lone, lock("mcs", 4)].glance.hasPrefix("✓"))
        #expect([lone].unproved.count == 1)
        #expect([lone, lock("ticket", 4)].unproved.count == 1)
        #expect([lone, lock("mcs", 4).judged(unknown)].unproved.count == 2)
        #expect([lone.with { $0.validity.refuse(.errors, "refused") }, lock("mcs", 4)].unproved.count == 1)
    }

    @Test("a small last step doesn't make a rising curve level off")
    func smallStep() {
        let records = [8, 16, 18].map { clients in
            TrialRecord.made("raft", rate: Double(200 * clients)) { $0.clients = clients }
        }
        #expect(records.boards[0].conclusion == "raft still gained at 18 clients.")
    }

    @Test(
        "a system has kept up with a rate only if it answered the arrivals, and releases are none",
        arguments: [
            (80 as UInt64, "kept up with every rate."), (40, "kept up with 40 /s, and fell behind at 80 /s."),
            (10, "kept up with no rate."),
        ])
    func rates(capacity: UInt64, expected: String) {
        let records = [20, 40, 80].map { (rate: UInt64) in
            var record = TrialRecord.made("lock-server", rate: Double(rate), family: .locks, mix: "acquire") {
                $0.arrival = .constant(perSecond: Double(rate))
            }
            record.operations[0].completedInWindow = min(rate, capacity)
            record.operations.append(record.operations[0])
            record.operations[1].kind = "release"
            record.arrivals = ArrivalAccount(offered: 2 * rate, completed: 2 * rate)
            return record
        }
        #expect(records.boards[0].conclusion == "lock-server \(expected)")
    }
}
