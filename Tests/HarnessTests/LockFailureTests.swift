import ProtocolKit
import Records
import Systems
import Testing

@testable import Harness

@Suite("Known failure cases of locks")
struct LockFailureTests {
    private func records(_ variant: String) throws -> [LockFailureRecord.Case: LockFailureRecord] {
        let records = try SystemCatalogue.all.lockFailures(try Variant(parsing: variant))
        return Dictionary(uniqueKeysWithValues: records.map { ($0.failure, $0) })
    }

    @Test(
        "a single server keeps exclusion unless it loses data, and fences off stale holders")
    func loneServer() throws {
        let found = try records("lock-server")
        #expect(found.count == LockFailureRecord.Case.allCases.count)
        for (failure, record) in found {
            #expect((record.brokenRuns > 0) == (failure == .lostData), "\(record)")
            #expect(record.runs == 5 && record.longestWaitNanoseconds != nil)
        }
        let paused = try #require(found[.pausedHolder])
        #expect(
            paused.overlaps > 0 && paused.staleWritesAccepted == 0 && paused.staleWritesRefused ?? 0 > 0, "\(paused)")
    }

    @Test("failure cases apply only to lock services in which clients take part")
    func others() throws {
        #expect(try SystemCatalogue.all.lockFailures(try Variant(parsing: "raft")).isEmpty)
        #expect(try SystemCatalogue.all.lockFailures(try Variant(parsing: "lamport")).isEmpty)
    }
}
