import ProtocolKit
import Testing
import Tier

@testable import Harness
@testable import LoadGeneration
@testable import Records

/// Five seconds of arrivals, with a fault at second 1. Times are in milliseconds.
@Suite("Outages follow from the operations", .takingTurns)
struct OutageListTests {
    /// An operation's ending and the time of its end, given its start.
    typealias Server = (_ start: UInt64) -> (Ending, UInt64)

    /// Runs the arrivals through the recorders of some generators, which take them in turn.
    private func record(gap: UInt64, generators: Int, _ server: Server) throws -> TrialRecord {
        var record = try RecordExamples.record()
        (record.plan.clients, record.windowNanoseconds) = (generators, .seconds(5))
        record.plan.faults = [try TimedFault(parsing: "1s kill 0")]
        let starts = Array(stride(from: gap / 2, to: 5_000, by: Int(gap)))
        let parts = (0..<generators).map { generator in
            var recorder = LoadRecorder(clients: 1, kinds: ["put"])
            let share = LoadShare(generator: generator, of: generators, clients: generators)
            recorder.availability = AvailabilityLedger(record.plan, kinds: ["put"], share: share)
            recorder.beginWindow(at: 0, nanoseconds: .seconds(5))
            let own = starts.indices.filter { $0 % generators == generator }.map { (starts[$0], server(starts[$0])) }
            let (before, after) = (own.filter { $1.1 < 1_000 }, own.filter { $1.1 >= 1_000 })
            for (place, operations) in [before, after].enumerated() {
                if place == 1 { recorder.availability?.strike(.kill(NodeID(0)), at: .seconds(1)) }
                for (start, (ending, end)) in operations.sorted(by: { $0.1.1 < $1.1.1 }) {
                    recorder.ended(
                        kind: 0, client: 0, ending: ending, intended: .milliseconds(start), sent: .milliseconds(start),
                        received: .milliseconds(end) + 100_000)
                }
            }
            recorder.closeAccounts()
            let records = recorder.availability?.records(windowEnd: .seconds(5)) ?? []
            return (
                load: recorder.figures(firstClient: generator),
                availability: AvailabilityFigures(records: records, silences: recorder.availability?.silences ?? [])
            )
        }
        var measured = Measurements(record)
        parts.map(\.load).joined { $0.add($1) }?.fill(&measured)
        record = TrialRecord(measured)
        record.availability = try #require(parts.map(\.availability).joined { $0.add($1) })
            .joined(within: [0, .seconds(1), .seconds(5)])
        TrialValidity.judge(&record)
        return record
    }

    private func outage(in record: TrialRecord) throws -> (milliseconds: UInt64, Outage) {
        let outage = try #require(Array(record.availability.dropFirst()).longestOutage(isCutOff: false))
        return (outage.nanoseconds / 1_000_000, outage)
    }

    @Test("clients have a side only if all partitions name the same ones", arguments: [0, 1])
    func sides(second: Int) throws {
        var plan = try RecordExamples.plan()
        plan.clients = 2
        plan.faults = try ["1s partition 0,c0|rest", "2s partition 1,c\(second)|rest"].map {
            try TimedFault(parsing: $0)
        }
        let ledger = AvailabilityLedger(plan, kinds: ["put"])
        #expect((ledger.side(ofClient: 0) != ledger.side(ofClient: 1)) == (second == 0))
    }

    @Test("the gaps between rare arrivals are no outage", arguments: [1, 2])
    func rare(generators: Int) throws {
        let record = try record(gap: 1_400, generators: generators) { (.answered, $0) }
        let (_, outage) = try outage(in: record)
        #expect(outage == Outage(nanoseconds: 100_000, isUnended: false) && !record.validity.has(.errors))
    }

    @Test("an outage lasts from the first wait to the next answer, at any rate", arguments: [2, 200, 1_000], [1, 3])
    func waiting(gap: UInt64, generators: Int) throws {
        let record = try record(gap: gap, generators: generators) {
            (.answered, (1_000..<3_000).contains($0) ? 3_000 : $0)
        }
        let (length, outage) = try outage(in: record)
        #expect(length == 2_000 - gap / 2 && !outage.isLowerBound && !record.validity.has(.errors))
    }

    @Test("the window's end makes an outage a lower bound, and the trial invalid", arguments: [2, 200, 1_000], [1, 3])
    func dead(gap: UInt64, generators: Int) throws {
        let record = try record(gap: gap, generators: generators) {
            ($0 < 1_000 ? .answered : .failed(.unreachable), $0)
        }
        let (length, outage) = try outage(in: record)
        #expect((4_000 - gap...4_000).contains(length) && outage.isUnended && record.validity.has(.errors))
    }

    @Test("a server that answers only after the window has never recovered", arguments: [1, 3])
    func paused(generators: Int) throws {
        let record = try record(gap: 200, generators: generators) { (.answered, $0 < 1_000 ? $0 : 5_001) }
        let (length, outage) = try outage(in: record)
        #expect(length == 3_900 && outage.isUnended && record.validity.has(.errors))
    }

    @Test("a slow operation that is under way at the window's end leaves the trial valid")
    func slow() throws {
        let record = try record(gap: 1_200, generators: 1) { (.answered, $0 + 900) }
        #expect(record.availability[1].outages?.last?.end == .window && !record.validity.has(.errors))
    }

    @Test("the time from a failure to a much later arrival is left out, which makes the outage a lower bound")
    func idle() throws {
        let record = try record(gap: 1_000, generators: 1) {
            ((1_000..<3_000).contains($0) ? .failed(.unreachable) : .answered, $0)
        }
        let (length, outage) = try outage(in: record)
        #expect(length == 1_000 && outage.isLowerBound && !outage.isUnended && !record.validity.has(.errors))
    }

    @Test("an outage keeps its length among more gaps and failures than are kept")
    func many() {
        var silences = Silences()
        for start in stride(from: UInt64(0), to: .seconds(200), by: 5_000_000) {
            let wait = start..<start + 2_000_000
            if (UInt64.seconds(3)..<UInt64.seconds(103)).contains(start) {
                silences.fail(after: wait)
            } else {
                _ = silences.serve(after: wait)
            }
        }
        silences.end()
        let longest = silences.outages(windowNanoseconds: .seconds(200)).max { $0.nanoseconds < $1.nanoseconds }
        #expect(longest == OutageRecord(3_000_000_000..<103_002_000_000, hasFailures: true))
    }
}
