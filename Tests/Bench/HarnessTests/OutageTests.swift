import ProtocolKit
import Testing
import Tier

@testable import Harness
@testable import LoadGeneration
@testable import Records

/// One user, or one stream of arrivals, with an operation every millisecond and an outage from second 1 to second 2.
@Suite("The figures of an outage", .takingTurns)
struct OutageTests {
    /// What a client does during the outage.
    enum Habit: CaseIterable {
        case waits, failsAtOnce, timesOut, isDeclined
    }

    private static let (begin, end): (UInt64, UInt64) = (.seconds(1), .seconds(2))

    private func record(_ habit: Habit, isOpen: Bool, seconds: UInt64) throws -> TrialRecord {
        var record = try RecordExamples.record()
        (record.plan.clients, record.windowNanoseconds) = (1, seconds * 1_000_000_000)
        if !isOpen { record.plan.arrival = .closed(thinkNanoseconds: 0) }
        var recorder = LoadRecorder(clients: 1, kinds: ["put"])
        recorder.missing.users = isOpen ? 0 : 1
        recorder.availability = AvailabilityLedger(record.plan, kinds: ["put"])
        recorder.beginWindow(at: 0, nanoseconds: record.windowNanoseconds)
        var operations: [(sent: UInt64, ending: Ending, received: UInt64)] = []
        var sent: UInt64 = 0
        while sent < record.windowNanoseconds {
            var (ending, received) = (Ending.answered, sent + 1_000_000)
            switch (Self.begin..<Self.end).contains(sent) ? habit : nil {
            case .waits?: received = Self.end
            case .failsAtOnce?: ending = .failed(.rejected)
            case .timesOut?: (ending, received) = (.indeterminate(.timedOut), min(Self.end, sent + 250_000_000))
            case .isDeclined?: ending = .declined
            case nil: break
            }
            operations.append((sent, ending, received))
            sent = isOpen ? sent + 1_000_000 : received
        }
        var isStruck = false
        for (sent, ending, received) in operations.sorted(by: { $0.received < $1.received }) {
            if received > Self.begin, !isStruck {
                isStruck = true
                recorder.availability?.strike(.kill(NodeID(0)), at: Self.begin)
            }
            recorder.ended(kind: 0, client: 0, ending: ending, intended: sent, sent: sent, received: received)
        }
        recorder.closeAccounts()
        record.operations = recorder.figures().operationRecords()
        record.availability = recorder.availability?.records(windowEnd: record.windowNanoseconds) ?? []
        return record
    }

    @Test("after the window, a refusal shows service only for a kind that was refused before the faults too")
    func refusalsInOvertime() throws {
        let kinds = ["transfer", "overdraft"]
        var recorder = LoadRecorder(clients: 1, kinds: kinds)
        recorder.availability = AvailabilityLedger(try RecordExamples.record().plan, kinds: kinds)
        recorder.beginWindow(at: 0, nanoseconds: .seconds(1))
        recorder.ended(kind: 0, client: 0, ending: .answered, intended: 1, sent: 1, received: 2)
        recorder.ended(kind: 1, client: 0, ending: .declined, intended: 3, sent: 3, received: 4)
        recorder.closeAccounts()
        recorder.beginOvertime()
        recorder.beginWindow(at: .seconds(3), nanoseconds: 0)
        let time = UInt64.seconds(2)
        for kind in kinds.indices {
            recorder.ended(kind: kind, client: 0, ending: .declined, intended: time, sent: time, received: time + 1)
        }
        #expect(recorder.overtime?.mapValues(\.answered) == ["overdraft": 1])
    }

    @Test("availability doesn't depend on how clients wait", arguments: Habit.allCases, [false, true])
    func availability(habit: Habit, isOpen: Bool) throws {
        let record = try record(habit, isOpen: isOpen, seconds: 4)
        let share = try #require(Metric.named("served_share")?.number(in: .whole(record)))
        // Arrivals in the outage's last 50 ms are served in time if they wait.
        #expect(abs(share - 0.75) < 0.015, "\(share)")
        #expect(record.allOperations.servedShare == share)
        #expect(record.availability[0].timelyShare == 1)
        #expect(abs(Double(record.availability[1].longestSilenceNanoseconds) - 1e9) < 2e6)
    }

    @Test(
        "an unserved operation is charged until the next answer, however long the window is",
        arguments: [Habit.failsAtOnce, .timesOut], [false, true])
    func charge(habit: Habit, isOpen: Bool) throws {
        for seconds in [3, 8] as [UInt64] {
            let all = try record(habit, isOpen: isOpen, seconds: seconds).allOperations
            let p99 = try #require(all.latency(atQuantile: 0.99))
            #expect(p99.isLowerBound && (900_000_000...1_002_000_000).contains(p99.nanoseconds), "\(p99)")
        }
    }

    @Test("the holds of a lock excuse no wait while a release is late", arguments: [false, true], [false, true])
    func stalledLock(isClosed: Bool, isStalled: Bool) {
        var ledger = DemandLedger(
            isClosed: isClosed, sideOfUser: [0, 0], sideCount: 1, roundTrip: 0, holds: .seconds(2))
        for time in [0, Self.begin] { ledger.beginPeriod(at: time) }
        ledger.ended(user: 0, isServed: true, hasFailed: false, intended: Self.begin, at: Self.end, windowEnd: Self.end)
        let isLate = ledger.noteRelease(user: 1, intended: isStalled ? Self.begin : Self.end - 1_000, at: Self.end)
        let unmet = ledger.finish(windowEnd: Self.end)[1].unmet
        #expect(isLate == isStalled && unmet == (!isStalled ? 0 : isClosed ? Self.end - Self.begin : 1))
    }

    @Test("a stall of a running server is marked without a planned fault", arguments: [false, true])
    func unplanned(isOpen: Bool) throws {
        var record = try record(.waits, isOpen: isOpen, seconds: 4)
        (record.availability, record.plan.faults, record.plan.subject) = ([], [], .external)
        TrialValidity.judge(&record)
        #expect(record.validity.has(.stoodStill) == !isOpen, "\(record.validity.notes)")
    }
}
