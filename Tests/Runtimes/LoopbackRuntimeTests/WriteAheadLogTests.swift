import ByteCoding
import Glibc
import ProtocolKit
import Testing
import Tier
import Workload

@testable import LoopbackRuntime

@Suite("Write-ahead log", .takingTurns)
struct WriteAheadLogTests {
    @Test("written records are recovered", arguments: [Durability.buffered, .synced])
    func roundTrip(durability: Durability) throws {
        let bench = LogBench()
        let records = (1...50).map { LogBench.record($0, bytes: Int($0) * 5, tag: $0 / 10) }
        try bench.session(durability: durability) { log in
            for record in records { log.append(record) }
            log.writeHardState("term 1")
            log.writeHardState("term 2")
        }
        let found = try bench.recovered()
        #expect(found.records == records)
        #expect(found.hardState == "term 2")
        #expect(found.discardedThrough == .zero)
        #expect(found.droppedBytes == 0)
    }

    @Test("a snapshot is read in parts, and a failed read is an error")
    func snapshotReads() async throws {
        let bench = LogBench()
        let log = try bench.open(durability: .buffered)
        defer { log.close() }
        log.beginSnapshot(SnapshotMark(index: LogIndex(7), tag: 1))
        log.writeSnapshot(Bytes("a stored snapshot"))
        log.commitSnapshot()
        #expect(log.write() == nil)
        func read(_ offset: UInt64) async -> Result<SnapshotPart?, RuntimeError> {
            await withCheckedContinuation { continuation in
                log.readSnapshot(transfer: 3, offset: offset, maximumBytes: 9) { continuation.resume(returning: $0) }
            }
        }
        let first = try #require(try await read(0).get())
        #expect(first.data == "a stored " && first.transfer == 3 && !first.isLast)
        let last = try #require(try await read(9).get())
        #expect(last.data == "snapshot" && last.isLast)
        #expect(try await read(100).get() == nil)
        try #require(truncate("\(bench.folder.path)/snapshot", 10) == 0)
        await #expect(throws: RuntimeError.self) { try await read(0).get() }
    }

    @Test("each opening is a new incarnation", arguments: [Durability.buffered, .synced])
    func incarnations(durability: Durability) throws {
        let bench = LogBench()
        for expected in UInt64(1)...5 {
            let log = try bench.open(durability: durability)
            #expect(log.currentIncarnation == expected)
            #expect(log.recovered.incarnation == expected - 1)
            log.close()
            guard expected > 1 else { continue }
            #expect(try bench.contents(bench.path(expected - 1)).count < 200, "zeros of former starts fill the disk")
        }
    }

    @Test("the log agrees with a model through appends, truncations, discards and reopenings", arguments: UInt64(1)...8)
    func model(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        let bench = LogBench()
        var records: [LogRecord] = []
        var discarded: UInt64 = 0
        var state: Bytes?
        for round in 1...12 {
            let log = try bench.open()
            #expect(log.currentIncarnation == UInt64(round))
            #expect(log.recovered.records == records)
            #expect(log.recovered.discardedThrough == LogIndex(discarded))
            #expect(log.recovered.hardState == state)
            for _ in 0..<generator.below(60) {
                let last = records.last?.index.rawValue ?? discarded
                switch generator.below(12) {
                case 0:
                    state = Bytes("state \(generator.below(1000))")
                    log.writeHardState(state!)
                case 1 where !records.isEmpty:
                    let from = LogIndex(discarded + 1 + UInt64(generator.below(records.count)))
                    log.truncateSuffix(from: from)
                    records.removeAll { $0.index >= from }
                case 2 where !records.isEmpty:
                    discarded += UInt64(generator.below(records.count / 2 + 1))
                    log.discardPrefix(through: LogIndex(discarded))
                    records.removeAll { $0.index.rawValue <= discarded }
                case 3: #expect(log.write() == nil)
                default:
                    let record = LogBench.record(last + 1, bytes: generator.below(900), tag: UInt64(round))
                    log.append(record)
                    records.append(record)
                }
            }
            #expect(log.write() == nil)
            log.close()
        }
    }

    @Test("a long log rolls over into segments, and discarding its prefix removes the old ones")
    func segments() throws {
        let bench = LogBench()
        let records = (1...100).map { LogBench.record($0, bytes: 1000) }
        try bench.session { log in
            log.writeHardState("state")
            for record in records { log.append(record) }
        }
        let before = try bench.segments
        #expect(before.count >= 6)
        #expect(try bench.recovered().records == records)

        try bench.session { log in log.discardPrefix(through: LogIndex(90)) }
        let after = try bench.segments
        #expect(after.count < before.count - 2)
        #expect(after.contains { !before.contains($0) })
        let found = try bench.recovered()
        #expect(found.records == Array(records[90...]))
        #expect(found.hardState == "state", "the hard state outlives the segment it was written in")
        #expect(found.discardedThrough == LogIndex(90))
        #expect(found.incarnation == 3)
    }

    @Test("a record longer than a segment is kept whole")
    func longRecord() throws {
        let bench = LogBench()
        let records = [LogBench.record(1, bytes: 100_000), LogBench.record(2), LogBench.record(3, bytes: 20_000)]
        try bench.session { log in for record in records { log.append(record) } }
        #expect(try bench.recovered().records == records)
    }

    @Test("batches given to the log's queue are written in order")
    func submitted() async throws {
        let bench = LogBench()
        let log = try bench.open()
        for round in UInt64(0)..<20 {
            for offset in UInt64(1)...10 { log.append(LogBench.record(round * 10 + offset, bytes: 200)) }
            let error = await withCheckedContinuation { continuation in
                log.submit { continuation.resume(returning: $0) }
                // The staging buffer is empty while the batch is in flight.
                #expect(!log.hasStaged)
            }
            log.reclaim()
            #expect(error == nil)
        }
        log.close()
        #expect(try bench.recovered().records.map(\.index.rawValue) == Array(1...200))
    }

    @Test("the published mark is the end of what was synced, and only that")
    func mark() throws {
        let bench = LogBench()
        let log = try bench.open(durability: .synced)
        let opened = try bench.syncedEnd()
        #expect(opened.epoch == 1)
        #expect(opened.offset == LogBench.firstEntry)
        log.append(LogBench.record(1, bytes: 100))
        #expect(try bench.syncedEnd() == opened)
        #expect(log.write() == nil)
        let written = try bench.syncedEnd()
        #expect(written.offset == opened.offset + LogBench.size(payload: 100) + LogBench.batchEnd)
        #expect(log.counters.syncs == 2)
        log.close()
    }

    @Test("a log that skips its syncs publishes nothing")
    func skippedSync() throws {
        let bench = LogBench()
        let log = try WriteAheadLog(
            folder: bench.folder.path, identity: LogBench.identity, durability: .synced, segmentBytes: 4096,
            faults: LogFaults(skipsSync: true))
        log.append(LogBench.record(1))
        #expect(log.write() == nil)
        #expect(try bench.syncedEnd() == .beginning)
        #expect(log.counters.syncs == 0)
        log.close()
    }

    @Test("the segments that follow large writes have their full size, and their records are recovered")
    func bulk() throws {
        let bench = LogBench(segmentBytes: 1 << 20)
        let log = try bench.open(durability: .synced)
        for index in 1...UInt64(5) {
            log.append(LogBench.record(index, bytes: index < 5 ? 1_100_000 : 100))
            #expect(log.write() == nil)
        }
        log.close()
        #expect(try bench.contents(bench.path(5)).count == 1 << 20)
        #expect(
            try bench.recovered().records.map(\.payload.count) == [1_100_000, 1_100_000, 1_100_000, 1_100_000, 100])
    }

    @Test("a power cut takes a batch away until its emulated sync has ended", arguments: [false, true])
    func emulatedSync(hasEnded: Bool) throws {
        let bench = LogBench()
        let log = try bench.open(durability: .synced)
        log.append(LogBench.record(1))
        #expect(log.write() == nil)
        log.append(LogBench.record(2))
        #expect(log.write(isEmulated: true) == nil)
        if hasEnded { log.endEmulatedSync() }
        log.close()
        try PowerCut.strike(folder: bench.folder.path)
        #expect(try bench.recovered().records.count == (hasEnded ? 2 : 1))
    }

    @Test("a power cut leaves synced data intact")
    func powerCut() throws {
        let bench = LogBench()
        try bench.session(durability: .synced) { $0.append(LogBench.record(1, bytes: 700)) }
        let log = try bench.open(durability: .synced)
        log.append(LogBench.record(2, bytes: 700))
        #expect(log.write() == nil)
        log.close()
        let kept = try bench.contents(bench.path(2))
        #expect(try PowerCut.strike(folder: bench.folder.path) == 0)
        #expect(try bench.contents(bench.path(2)) == kept)
        #expect(try bench.recovered().records.count == 2)
    }
}
