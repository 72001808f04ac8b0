import ByteCoding
import Glibc
import ProtocolKit
import Testing
import Tier

@testable import LoopbackRuntime

/// Damage that leaves each file valid in itself: missing records, segments or snapshots.
@Suite("A log that has lost data", .takingTurns)
struct LostRecordsTests {
    enum Loss: CaseIterable {
        case cut, emptied, zeroed, deleted

        func strike(_ path: String, _ bench: LogBench) throws {
            switch self {
            case .cut: try #require(truncate(path, 600) == 0)
            case .emptied: try #require(truncate(path, 0) == 0)
            case .zeroed: try bench.overwrite(path, [UInt8](repeating: 0, count: 16 << 10))
            case .deleted: try #require(unlink(path) == 0)
            }
        }
    }

    /// The file in which recovery finds data missing; nil if the log is accepted.
    private func lossyFile(_ bench: LogBench) -> String? {
        switch bench.refusal {
        case nil: return nil
        case .recordsLost(let path, _)?: return path
        case let other?:
            Issue.record("\(other)")
            return nil
        }
    }

    /// Everything in a folder as a crash at this moment would leave it.
    private func crashImage(of bench: LogBench) throws -> LogBench {
        let image = LogBench()
        for name in try LogFolder.names(in: bench.folder.path) where name != "lock" && !name.hasPrefix("spare.") {
            try image.overwrite("\(image.folder.path)/\(name)", try bench.contents("\(bench.folder.path)/\(name)"))
        }
        return image
    }

    @Test(
        "any loss in the last segment is detected after a clean stop", arguments: Loss.allCases,
        [Durability.buffered, .synced])
    func lastSegment(loss: Loss, durability: Durability) throws {
        for sessions in 1...2 {
            let bench = LogBench()
            for session in 0..<sessions {
                try bench.session(durability: durability) { log in
                    for index in 1...20 { log.append(LogBench.record(UInt64(session * 20 + index), bytes: 50)) }
                }
            }
            let last = bench.path(UInt64(sessions))
            try loss.strike(last, bench)
            #expect(lossyFile(bench) == last)
        }
    }

    @Test(
        "a loss is detected after a crash, and an intact log is accepted", arguments: [Durability.buffered, .synced])
    func afterCrash(durability: Durability) throws {
        let bench = LogBench()
        let log = try bench.open(durability: durability)
        defer { log.close() }
        for index in UInt64(1)...20 { log.append(LogBench.record(index, bytes: 50)) }
        #expect(log.write() == nil)
        #expect(try crashImage(of: bench).recovered().records.count == 20)
        for loss in Loss.allCases {
            let image = try crashImage(of: bench)
            try loss.strike(image.path(1), image)
            #expect(lossyFile(image) == image.path(1), "\(loss)")
        }
    }

    @Test("a closed segment truncated at a record boundary is refused")
    func earlierSegment() throws {
        let bench = LogBench()
        try bench.session { log in for index in UInt64(1)...5 { log.append(LogBench.record(index)) } }
        try bench.session { $0.writeHardState("state") }
        let end = LogBench.firstEntry + 4 * LogBench.size(payload: 20)
        try #require(truncate(bench.path(1), off_t(end)) == 0)
        let (path, offset, reason) = try bench.requireCorruption()
        #expect(path == bench.path(2) && offset == 0)
        #expect(reason.contains("ends at byte \(end)"))
    }

    @Test("a missing first segment is detected even if no later one has entries")
    func firstSegment() throws {
        let bench = LogBench()
        try bench.session { log in for index in UInt64(1)...5 { log.append(LogBench.record(index)) } }
        try bench.session { $0.writeHardState("state") }
        unlink(bench.path(1))
        let (path, _, reason) = try bench.requireCorruption()
        #expect(path == bench.folder.path)
        #expect(reason.contains("first segments are missing"))
    }

    @Test("a log with only an empty segment left is refused")
    func emptySegment() throws {
        let bench = LogBench()
        try bench.session { $0.append(LogBench.record(1)) }
        // A node killed during start-up leaves such a segment.
        try bench.overwrite(bench.path(2), [UInt8](repeating: 0, count: 4096))
        unlink(bench.path(1))
        #expect(lossyFile(bench) == bench.path(1))
    }

    @Test("a missing or damaged synced mark is refused")
    func mark() throws {
        let bench = LogBench()
        try bench.session { $0.append(LogBench.record(1)) }
        let path = SyncedMark.path(in: bench.folder.path)
        let contents = try bench.contents(path)
        unlink(path)
        #expect(lossyFile(bench) == path)
        for damaged in [[], Array(contents.dropLast()), [UInt8](repeating: 0, count: contents.count)] {
            try bench.overwrite(path, damaged)
            let found = try bench.requireCorruption("\(damaged)")
            #expect(found.path == path && found.offset == 0)
        }
        try bench.overwrite(path, contents)
        #expect(try bench.recovered().records.count == 1)
    }

    @Test("a missing or outdated snapshot is refused", arguments: [true, false])
    func snapshot(discards: Bool) throws {
        let bench = LogBench()
        let path = "\(bench.folder.path)/snapshot"
        var first: [UInt8] = []
        for round in UInt64(1)...2 {
            try bench.session { log in
                log.append(LogBench.record(round))
                log.beginSnapshot(SnapshotMark(index: LogIndex(round), tag: 1))
                log.writeSnapshot(Bytes("state \(round)"))
                log.commitSnapshot()
                if discards { log.discardPrefix(through: LogIndex(round)) }
            }
            if round == 1 { first = try bench.contents(path) }
        }
        let second = try bench.contents(path)
        for missing in [nil, first] as [[UInt8]?] {
            if let missing { try bench.overwrite(path, missing) } else { unlink(path) }
            #expect(lossyFile(bench) == path)
        }
        try bench.overwrite(path, second)
        let log = try bench.open()
        #expect(log.recoveredSnapshot?.data == "state 2")
        log.close()
        #expect(try bench.recovered().snapshotNumber == 2, "every segment says so anew")
    }

    @Test("a log recovers after a reboot has lost its unsynced writes")
    func restartedMachine() throws {
        let bench = LogBench()
        try bench.session { log in for index in UInt64(1)...5 { log.append(LogBench.record(index)) } }
        #expect(try PowerCut.strike(folder: bench.folder.path) > 0)
        #expect(try bench.recovered().records.isEmpty)
    }

    @Test("a log recovers from a crash at any point of start-up", arguments: [Durability.buffered, .synced])
    func interruptedStart(durability: Durability) throws {
        let bench = LogBench()
        try bench.session(durability: durability) { log in
            log.writeHardState(Bytes([UInt8](repeating: 7, count: 1500)))
            for index in UInt64(1)...5 { log.append(LogBench.record(index)) }
        }
        let before = try crashImage(of: bench)
        try bench.session(durability: durability) { _ in }
        let mark = try bench.contents(SyncedMark.path(in: bench.folder.path))
        let segment = try bench.contents(bench.path(2))
        // The mark that the start published before it had written its segment.
        var early = mark
        let end = try bench.contents(bench.path(1)).count
        for (place, byte) in withUnsafeBytes(of: (UInt64(1) << 40 | UInt64(end)).littleEndian, { Array($0) })
            .enumerated()
        {
            early[(durability == .synced ? 8 : 16) + place] = byte
        }
        for lost in [nil, 0..<4, 1..<4, 2..<4, 3..<4, 0..<1, 0..<3, 1..<2] {
            let image = try crashImage(of: before)
            try image.overwrite("\(SyncedMark.path(in: image.folder.path)).part", Array(early[..<9]))
            #expect(try crashImage(of: image).recovered().records.count == 5)
            try image.overwrite(SyncedMark.path(in: image.folder.path), early)
            if let lost {
                var torn = segment
                for place in (lost.lowerBound * 512)..<(lost.upperBound * 512) { torn[place] = 0 }
                try image.overwrite(image.path(2), torn)
            }
            let found = try image.recovered()
            #expect(found.records.count == 5, "without sectors \(String(describing: lost))")
            #expect(found.hardState?.count == 1500)
            #expect(try image.recovered().records.count == 5)
        }
    }
}

@Suite("A node's replacement on its own folder", .takingTurns)
struct LogReplacementTests {
    private func replace(_ bench: LogBench) throws(RuntimeError) -> WriteAheadLog {
        try WriteAheadLog(
            folder: bench.folder.path, identity: LogBench.identity, durability: .synced, segmentBytes: 4096,
            replaces: true)
    }

    @Test("a node that loses its folder twice in a minute never repeats an incarnation")
    func lostTwice() throws {
        var incarnations: [UInt64] = []
        for _ in 0..<2 {
            let bench = LogBench()
            for start in [replace, { try $0.open() }] as [(LogBench) throws -> WriteAheadLog] {
                let log = try start(bench)
                incarnations.append(log.currentIncarnation)
                log.close()
            }
        }
        #expect(zip(incarnations, incarnations.dropFirst()).allSatisfy(<), "\(incarnations)")
    }

    @Test("a start that is ahead of the clock is noted for its node, until the clock has passed it")
    func notes() throws {
        let bench = LogBench()
        let folder = "\(bench.folder.path)/starts"
        func starts(_ node: UInt32, at minute: UInt64) -> LostStarts {
            LostStarts(cluster: 7, node: node, folder: folder, minute: minute)
        }
        starts(1, at: 100).note(3)
        #expect(access(folder, F_OK) != 0)
        for incarnation in UInt64(101)...103 { starts(1, at: 100).note(incarnation) }
        #expect([starts(1, at: 101).bound, starts(11, at: 101).bound, starts(1, at: 200).bound] == [103, 101, 200])
        starts(2, at: 200).note(201)
        #expect(try LogFolder.names(in: folder) == ["7-2-201"])
    }

    @Test("a replacement starts empty, stays flagged until its first write, and keeps the old files")
    func replaced() throws {
        let bench = LogBench()
        for _ in 0..<3 { try bench.session { $0.writeHardState("promises") } }
        let old = try bench.contents(bench.path(1))
        try #require(truncate(bench.path(3), 0) == 0)
        try #require(truncate(bench.path(2), 100) == 0)
        let first = try replace(bench)
        #expect(first.isReplacement && first.recovered.hardState == nil)
        #expect(first.currentIncarnation > 3)
        first.close()
        #expect(try bench.contents("\(bench.folder.path)/replaced-1/\(LogFolder.segmentName(1))") == old)
        let second = try bench.open()
        #expect(second.isReplacement, "it has stored nothing yet")
        #expect(second.currentIncarnation == first.currentIncarnation + 1)
        second.writeHardState("what it is")
        #expect(second.write() == nil)
        second.close()
        let third = try bench.open()
        #expect(!third.isReplacement && third.recovered.hardState == "what it is")
        third.close()
        let again = try replace(bench)
        #expect(again.isReplacement && again.currentIncarnation > third.currentIncarnation)
        again.close()
        #expect(try LogFolder.names(in: bench.folder.path).contains("replaced-2"))
    }

    @Test("a replacement never overwrites saved files, even if the oldest were removed")
    func removed() throws {
        let bench = LogBench()
        for _ in 0..<2 { try replace(bench).close() }
        try bench.session { $0.writeHardState("promises") }
        try replace(bench).close()
        let elsewhere = TemporaryFolder()
        try #require(rename("\(bench.folder.path)/replaced-1", "\(elsewhere.path)/replaced-1") == 0)
        try replace(bench).close()
        #expect(try LogFolder.names(in: bench.folder.path).filter { $0.hasPrefix("replaced") }.count == 2)
        withExtendedLifetime(elsewhere) {}
    }

    @Test("an interrupted replacement resumes at the next start")
    func interrupted() throws {
        let bench = LogBench()
        try bench.session { $0.writeHardState("promises") }
        try bench.overwrite("\(bench.folder.path)/replacing", [])
        // Only a part was put aside.
        unlink(SyncedMark.path(in: bench.folder.path))
        let log = try bench.open()
        #expect(log.isReplacement && log.recovered.hardState == nil)
        log.close()
        #expect(!(try LogFolder.names(in: bench.folder.path).contains("replacing")))
    }
}
