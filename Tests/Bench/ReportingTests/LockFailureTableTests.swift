import Records
import Testing

@testable import Reporting

@Suite("The table of lock failures")
struct LockFailureTableTests {
    private func record(
        _ variant: String, _ failure: LockFailureRecord.Case, _ change: (inout LockFailureRecord) -> Void
    ) -> LockFailureRecord {
        var record = LockFailureRecord(variant: variant, failure: failure)
        (record.runs, record.undecidedRuns) = (5, 0)
        change(&record)
        return record
    }

    private func text(_ records: [LockFailureRecord]) -> (answer: String, page: String) {
        var results = Fixtures.results
        results.run.lockFailures = records
        return (
            LockFailureTable.answer(of: records).map(\.text).joined(),
            Report.summary(of: results, in: TextStyle(width: 300))
        )
    }

    @Test("a paused holder that met its successor isn't shown as kept, and the answer says what tokens did")
    func pause() {
        let (answer, page) = text([
            record("bare", .pausedHolder) { $0.overlaps = 9 },
            record("fenced", .pausedHolder) {
                ($0.overlaps, $0.staleWritesRefused, $0.staleWritesAccepted) = (9, 4, 0)
            },
            record("idle", .pausedHolder) { ($0.overlaps, $0.staleWritesRefused, $0.staleWritesAccepted) = (9, 0, 0) },
        ])
        #expect(answer.contains("together with the next holder under bare, fenced and idle."))
        #expect(answer.contains("With bare, there are no fencing tokens, so nothing protects the data."))
        #expect(answer.contains("With fenced, fencing tokens protected the data"))
        #expect(answer.contains("With idle, no stale write was tried"))
        #expect(page.split(separator: "\n").count { $0.contains("late users met the next holder 9 times") } == 3)
    }

    @Test("exclusion that depends on an option is shown with that option")
    func condition() {
        let (answer, page) = text([
            record("lone", .lostData) { ($0.keptWith, $0.brokenWith) = (["restart=delay"], ["restart=forget"]) }
        ])
        #expect(answer.contains("lone kept exclusion with restart=delay, but not with restart=forget."))
        #expect(page.contains("kept with restart=delay"))
    }

    @Test("runs without evidence have kept nothing")
    func undecided() {
        let (answer, page) = text([record("idle", .clockJump) { $0.undecidedRuns = 5 }])
        #expect(!answer.contains("kept") && answer.contains("show nothing"))
        #expect(page.contains("unknown: no evidence"))
    }
}
