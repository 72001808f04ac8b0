import LoadGeneration
import Testing

@testable import RealSystems

@Suite("The batches before a loss of power")
struct BatchSeriesTests {
    private func write(syncedOn members: [Int] = [0, 1, 2], foundOn holders: [Int]) -> FollowedWrite {
        let changes = members.map {
            ($0, FolderImage.Changes(synced: ["/log"], markers: holders.contains($0) ? ["a"] : []))
        }
        return FollowedWrite(kind: 0, rotation: 0, Dictionary(uniqueKeysWithValues: changes), markers: ["a"])
    }

    /// Node 0 and one other have synced each single write.
    private func series(showsMarkers: Bool = true, seeksMarkers: Bool = true) -> BatchSeries {
        var writes = BlackoutWrites(kinds: ["a put"])
        writes.fewestAnswers = 5
        var series = BatchSeries(writes, members: 3, cleared: seeksMarkers ? [] : [.missingMarker])
        series.singles.writes = [[0, 1], [0, 2]].map { write(syncedOn: $0, foundOn: showsMarkers ? $0 : []) }
        return series
    }

    @Test(
        "an answer ends the trail if its write lacks a disk, though all have synced",
        arguments: [[], [0], [1, 2], [0, 2]])
    func missingMarker(holders: [Int]) {
        var series = series()
        let ends = series.ends(at: write(foundOn: holders), areFirst: false)
        #expect(ends == (holders != [0, 2]))
        #expect((series.objection != nil) == (holders == [0]))
    }

    @Test("a missing marker means nothing if single writes show none, or a loss has tested it")
    func encoded() {
        for var series in [series(showsMarkers: false), series(seeksMarkers: false)] {
            let ends = series.ends(at: write(foundOn: []), areFirst: true)
            #expect(!ends && !series.followsMarkers)
        }
    }

    @Test("a wide batch with too few answers is sent again", arguments: [4, 5])
    func fewAnswers(answers: Int) {
        var series = series()
        _ = series.ends(after: write(foundOn: [0, 1]), BlackoutProgress(open: 0, answers: answers))
        #expect(series.isSufficient == (answers == 5))
        #expect(series.width == (answers == 5 ? 1 : 255))
    }

    @Test("one batch is a rival, which doesn't count among the others")
    func rival() {
        var writes = BlackoutWrites(kinds: ["a put"])
        writes.hasRivals = true
        var series = BatchSeries(writes, members: 1, cleared: [])
        var roles: [BlackoutRole] = []
        while !series.isFinished {
            roles.append(series.takeRole())
            _ = series.ends(after: write(foundOn: []), BlackoutProgress(open: 0, answers: 1))
        }
        #expect(roles == [.overlapping(count: 255), .rival, .overlapping(count: 1), .overlapping(count: 255)])
    }

    @Test(
        "a file is background work only if its sync is under way, and other writes do without it",
        arguments: [true, false], [true, false])
    func background(isSyncing: Bool, isNeeded: Bool) {
        let changes = FolderImage.Changes(synced: ["/log"], left: ["/db"], unsynced: ["/db": 1])
        let write = FollowedWrite(kind: 0, rotation: 0, [0: changes], waiting: isSyncing ? [0] : [])
        let other = FollowedWrite(kind: 0, rotation: 0, [0: .init(synced: isNeeded ? ["/log", "/db"] : ["/log"])])
        #expect(SingleWrites(writes: [other, write]).suspectFiles(of: write).isEmpty == (isSyncing && !isNeeded))
    }
}
