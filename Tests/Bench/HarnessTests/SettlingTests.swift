import ProtocolKit
import Systems
import Testing
import Tier
import Verification

@testable import Harness
@testable import Records

@Suite("Long histories", .takingTurns, .serialized)
struct SettlingTests {
    private static func plan(_ text: String) throws -> Plan {
        try Plan([try ScenarioFile.parse("trials: [{\(text)}]", path: "s.yaml")], catalogue: .all)
    }

    private static func run(_ text: String, piece: Int, most: Int? = nil) async throws -> TrialRecord {
        let trial = try #require(try Self.plan("isolation: shared, clients: 2, in-flight: 4, \(text)").trials.first)
        return try await inTrialEnvironment { usual in
            var environment = usual
            environment.pieceRecords = piece
            environment.mostRecords = most
            return try #require(try SystemCatalogue.all.perform(trial, in: environment))
        }
    }

    @Test(
        "a history is judged in pieces during pauses that the window excludes", .slow,
        arguments: ["", "rate: 3000", "mix: 'get=1,put=1,cas=1,delete=1,increment=1'"])
    func pieces(load: String) async throws {
        let record = try await Self.run(
            "systems: unreplicated, duration: 400ms, warm-up: 0s, key-count: 20" + (load.isEmpty ? "" : ", " + load),
            piece: 50)
        #expect(record.windowNanoseconds == 400_000_000)
        #expect(record.arrivals.isBalanced, "\(record.arrivals.sentence)")
        let judged = try #require(record.verdicts.first)
        #expect(judged.verdict == .correct, "\(judged)")
        #expect(judged.basis.contains("pieces"), "\(judged.basis)")
        let operations = try #require(judged.basis.split(separator: " ").first.flatMap { UInt64($0) })
        #expect(operations >= record.arrivals.completed, "the verdict covers every operation")
        #expect((record.timeline?.count ?? 0) <= 4)
    }

    @Test("histories of locks and transfers are judged in pieces", arguments: ["lock-server", "2pc"])
    func others(system: String) async throws {
        let load = system == "2pc" ? "key-count: 6" : "key-count: 4, hold: 2ms"
        let record = try await Self.run("systems: \(system), duration: 300ms, warm-up: 20ms, \(load)", piece: 100)
        #expect(record.windowNanoseconds == 300_000_000)
        #expect(!record.verdicts.contains { $0.verdict.isViolated }, "\(record.verdicts)")
        #expect(record.verdicts.first?.verdict == .correct, "\(record.verdicts)")
    }

    @Test("histories of transactions are judged in pieces", arguments: ["2pl", "'mvcc[level=read-committed]'"])
    func transactions(system: String) async throws {
        let load = "key-count: 16, mix: 'list-append=2,ycsb=1,bank=1'"
        let record = try await Self.run("systems: \(system), duration: 300ms, warm-up: 20ms, \(load)", piece: 300)
        #expect(record.verdicts.first?.verdict == .correct, "\(record.verdicts)")
    }

    @Test("an indivisible history is discarded when memory is full, and the verdict says so")
    func givenUp() async throws {
        let record = try await Self.run("systems: zab, duration: 400ms, warm-up: 20ms", piece: 100, most: 150)
        #expect(record.windowNanoseconds == 400_000_000)
        #expect(record.verdict.reason?.contains("longer than memory has room for") == true, "\(record.verdicts)")
    }

    @Test("a plan warns of indivisible histories that may outgrow the memory")
    func announced() throws {
        func limits(_ text: String) throws -> [String] {
            try Self.plan(text).judgingLimits(catalogue: .all) { _ in 10_000_000 }
        }
        #expect(try limits("systems: [raft, lock-server, 2pc, mcs, ring], duration: 10m").isEmpty)
        #expect(try limits("systems: [zab, dynamo], duration: 5s").isEmpty)
        #expect(try limits("systems: zab, duration: 10m, rate: 10k").isEmpty)
        let closed = try limits("systems: zab, duration: 10m, clients: [1, 2]")
        #expect(
            closed.count == 1 && closed[0].contains("10 million operations, which fill the memory. That takes 10 s at"))
        #expect(try limits("systems: zab, duration: 10m, rate: 20k").first?.contains("8 min 20 s at this rate") == true)
        #expect(try limits("systems: raft, duration: 10m, faults: '1s heal'").count == 1)
        #expect(try limits("systems: raft, duration: 10m, mix: 'get=1,append=1'").count == 1)
        let exported = try Self.plan("systems: raft, duration: 10m")
        let whole = try exported.judgingLimits(catalogue: .all, keepsWhole: true) { _ in 10_000_000 }
        #expect(whole.map { $0.hasSuffix("leave out --histories") } == [true])
    }
}
