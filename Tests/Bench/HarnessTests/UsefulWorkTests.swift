import Measurement
import ProtocolKit
import Statistics
import Systems
import Testing
import Tier

@testable import Harness
@testable import LoadGeneration
@testable import RESPServers
@testable import Records

@Suite("Throughput is useful work", .takingTurns)
struct UsefulWorkTests {
    private func number(_ name: String, _ row: MetricRow) throws -> Double? {
        try #require(Metric.named(name)).number(in: row)
    }

    /// One second with 100 requests of which 40 are granted, and a follow-up for each grant.
    private func record() throws -> TrialRecord {
        var recorder = LoadRecorder(clients: 2, kinds: ["take", "give"], followUpKinds: ["give"])
        recorder.beginWindow(at: 0, nanoseconds: .seconds(1))
        for number in 0..<100 as Range<UInt64> {
            let (sent, isGranted) = (number * 10_000_000, number % 5 < 2)
            for (kind, ending) in isGranted ? [(0, Ending.answered), (1, .answered)] : [(0, .declined)] {
                recorder.account.offered += 1
                recorder.ended(
                    kind: kind, client: isGranted ? 0 : 1, ending: ending, intended: sent, sent: sent,
                    received: sent + 1_000)
            }
        }
        recorder.closeAccounts()
        var record = try RecordExamples.record()
        record.plan.arrival = .constant(perSecond: 100)
        record.windowNanoseconds = .seconds(1)
        (record.operations, record.timeline) = (recorder.figures().operationRecords(), recorder.figures().timeline())
        record.arrivals = recorder.account
        record.setCompletedPerClient(recorder.completedPerClient)
        record.counters.messages = 400
        return record
    }

    @Test(
        "declined operations and follow-ups count in no rate of a whole trial, and follow-ups not in its timeline's latency"
    )
    func unit() throws {
        let record = try record()
        let rows = MetricRow.rows(of: record)
        #expect(try rows.map { try number("throughput_per_s", $0) } == [40, 40, 40])
        #expect(try number("messages_per_op", rows[2]) == 10)
        #expect(try number("completed", rows[2]) == 140)
        #expect(record.completedPerClient == [40, 0])
        let timeline = try #require(record.timeline)
        #expect(timeline.completedPerInterval.reduce(0, +) == 40)
        #expect((0..<timeline.count).reduce(0) { $0 + timeline.histogram(ofInterval: $1).totalCount } == 100)
        let step = SaturationStep(record, try SaturationObjective(parsing: "p99 < 1s"))
        #expect(step?.achievedPerSecond == 40)
    }

    @Test("a record without a count of useful operations gives the same throughput")
    func olderRecord() throws {
        var record = try record()
        for (place, kind) in ["try-acquire", "release"].enumerated() {
            record.operations[place].kind = kind
            (record.operations[place].usefulInWindow, record.operations[place].isFollowUp) = (nil, nil)
        }
        #expect(try number("throughput_per_s", .whole(record)) == 40)
    }
}

@Suite("What happened to a trial's data", .takingTurns)
struct StorageTests {
    private func record(syncs: Int, logBytes: UInt64?) throws -> TrialRecord {
        var record = try RecordExamples.record()
        record.costs = [OperationCost(kind: "put", messageDelays: 2, messages: 0, syncDelays: syncs, syncs: syncs)]
        record.counters.logBytes = logBytes
        return record
    }

    @Test("a system without a log is in memory whatever was asked, and a load of reads doesn't make it so")
    func log() throws {
        #expect(try record(syncs: 0, logBytes: 0).storage == .memory)
        #expect(try record(syncs: 0, logBytes: nil).storage == .memory)
        #expect(try record(syncs: 1, logBytes: 0).storage == .synced)
        #expect(try record(syncs: 0, logBytes: 1_000_000).storage == .synced)
    }

    @Test("logs on tmpfs are in memory")
    func fileSystem() throws {
        var record = try record(syncs: 1, logBytes: 1_000_000)
        record.host = try HostFacts.current(folder: "/tmp")
        record.host?.fileSystem = "ext4"
        #expect(record.storage == .synced)
        record.host?.fileSystem = "tmpfs"
        #expect(record.storage == .memory)
    }

    @Test("the durability of a server that doesn't show its configuration is unknown")
    func external() throws {
        let address = "127.0.0.1:6379"
        for (hasLog, storage) in [("0", Storage.memory), ("1", .unknown)] {
            let identity = try #require(ServerIdentity(facts: ["redis_version": "7.0.15", "aof_enabled": hasLog]))
            let scenario = try Scenario(flags: [(.connect, [address])])
            var record = try RecordExamples.record()
            record.plan = try Plan([scenario], catalogue: .all, servers: KnownServers([address: identity])).trials[0]
            record.subjectVersion = identity.title
            #expect(record.storage == storage)
            #expect((Metric.named("durability")?.value(in: .whole(record)) == nil) == (storage == .unknown))
        }
    }
}
