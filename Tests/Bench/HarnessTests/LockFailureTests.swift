import ProtocolKit
import Records
import Systems
import Testing
import Tier

@testable import Harness

@Suite("Known failure cases of locks", .takingTurns)
struct LockFailureTests {
    private func records(_ variant: String) throws -> [LockFailureRecord.Case: LockFailureRecord] {
        let records = try SystemCatalogue.all.lockFailures(try Variant(parsing: variant))
        return Dictionary(uniqueKeysWithValues: records.map { ($0.failure, $0) })
    }

    @Test(
        "a single server keeps exclusion unless it loses data, and fences off stale holders")
    func loneServer() throws {
        let found = try records("lock-server")
        #expect(found.count == LockFailureRecord.Case.allCases.count { !$0.hasPartition })
        for (failure, record) in found {
            #expect((record.brokenRuns > 0) == (failure == .lostData), "\(record)")
            #expect(record.runs == 5 && record.undecidedRuns == 0 && record.longestWaitNanoseconds != nil)
        }
        let paused = try #require(found[.pausedHolder])
        #expect(
            paused.overlaps > 0 && paused.staleWritesAccepted == 0 && paused.staleWritesRefused ?? 0 > 0, "\(paused)")
    }

    @Test(
        "in a partition a single server's failure breaks Redlock, but not a replicated lock", .slow,
        arguments: Tier.sample(
            1,
            of: [
                ("redlock", [.clockJumpInPartition]), ("raft-lock", []),
                ("redlock[restart=forget]", [.clockJumpInPartition, .lostDataInPartition]),
            ] as [(String, Set<LockFailureRecord.Case>)]))
    func partitions(variant: String, broken: Set<LockFailureRecord.Case>) throws {
        let found = try records(variant).values.filter(\.failure.hasPartition)
        #expect(found.count { $0.longestWaitNanoseconds != nil } == 2)
        #expect(Set(found.filter { $0.brokenRuns > 0 }.map(\.failure)) == broken)
    }

    @Test("a lock that survives a loss of data only with one value of an option names that value", .slow)
    func conditions() throws {
        let lost = try #require(try records("redis-lock")[.lostData])
        #expect(lost.brokenRuns == 0 && lost.undecidedRuns ?? lost.runs < lost.runs, "\(lost)")
        #expect(lost.keptWith == ["restart=delay"] && lost.brokenWith?.contains("restart=forget") == true, "\(lost)")
    }

    @Test("failure cases apply only to lock services in which clients take part")
    func others() throws {
        #expect(try SystemCatalogue.all.lockFailures(try Variant(parsing: "raft")).isEmpty)
        #expect(try SystemCatalogue.all.lockFailures(try Variant(parsing: "lamport")).isEmpty)
    }
}
