import Glibc
import Testing
import Tier

@testable import Harness
@testable import Records

@Suite("The place of a run", .takingTurns)
struct RunPlaceTests {
    private let noon = WallTime(millisecondsSince1970: 1_740_830_400_000)

    private func run() -> RunRecord {
        RunRecord(programVersion: "0.1.0", commandLine: ["coordbench"], plannedTrials: 1, started: noon)
    }

    private func new(_ title: String, in results: String) throws -> RunPlace {
        try RunPlace.new(.run, title: title, in: results, at: noon)
    }

    @Test("each run gets its own folder, and 'latest' links to it once it has results") func ownFolder() throws {
        let scratch = ScratchFolder()
        let results = "\(scratch.path)/results"
        let first = try new("raft[batch=64] é", in: results)
        let second = try new("raft[batch=64] é", in: results)
        #expect(first.path == "\(results)/runs/2025-03-01T12-00-00Z-raft-batch-64")
        #expect(second.path == first.path + "-2")
        #expect(!AtomicFile.exists("\(results)/latest"))
        var folder = try ResultsFolder.reserve(first, run: run())
        try folder.append(try RecordExamples.record())
        #expect(AtomicFile.linkTarget("\(results)/latest") == "runs/2025-03-01T12-00-00Z-raft-batch-64")
        let unmeasured = try ResultsFolder.reserve(second, run: run())
        #expect(try unmeasured.loaded().records.isEmpty)
        for place in [first, second] { place.leave() }
        #expect(AtomicFile.names(in: "\(results)/runs").count == 1, "nothing is left of a run that measured nothing")
        #expect(try ResultsFolder.load(from: "\(results)/latest").records.count == 1)
        let third = try new("mcs", in: results)
        third.measured()
        #expect(AtomicFile.linkTarget("\(results)/latest") == "runs/2025-03-01T12-00-00Z-mcs")
    }

    @Test("an older version's run in a folder named 'latest' is preserved") func earlierVersion() throws {
        let scratch = ScratchFolder()
        let (results, latest) = (scratch.path, "\(scratch.path)/latest")
        var old = try ResultsFolder.create(at: latest, run: run(), replacing: false)
        try old.append(try RecordExamples.record())
        try AtomicFile.write("mine", to: "\(latest)/notes.txt")
        let place = try new("mcs", in: results)
        place.measured()
        #expect(AtomicFile.linkTarget(latest) == "runs/2025-03-01T12-00-00Z-mcs")
        let kept = "\(results)/runs/2025-03-01T12-00-00Z-earlier"
        #expect(try AtomicFile.read("\(kept)/notes.txt") == Array("mine".utf8))
        #expect(try ResultsFolder.load(from: kept).records.count == 1)
        #expect(place.notes.count == 1)
    }

    @Test("a user's own folder, file or link named 'latest' is left alone") func foreignLink() throws {
        for make in ["folder", "file", "link"] {
            let scratch = ScratchFolder()
            let latest = "\(scratch.path)/latest"
            switch make {
            case "folder": try AtomicFile.makeFolder(latest)
            case "file": try AtomicFile.write("mine", to: latest)
            default: #expect(symlink("elsewhere", latest) == 0)
            }
            var before = stat()
            #expect(lstat(latest, &before) == 0)
            let place = try new("mcs", in: scratch.path)
            place.measured()
            var after = stat()
            #expect(lstat(latest, &after) == 0 && after.st_ino == before.st_ino, "\(make)")
            #expect(place.notes.count == 1, "\(make)")
            #expect(AtomicFile.names(in: scratch.path) == ["latest", "runs"])
        }
    }

    @Test("two runs can't share a folder") func held() throws {
        let scratch = ScratchFolder()
        let first = try RunPlace(at: scratch.path)
        #expect(throws: RecordError.inUse(path: scratch.path)) { _ = try RunPlace(at: scratch.path) }
        first.leave()
        _ = try RunPlace(at: scratch.path)
    }

    @Test("only unmodified files of coordbench are replaced, and only once there are new results")
    func otherFiles() throws {
        let scratch = ScratchFolder()
        let place = try RunPlace(at: scratch.path)
        var first = try ResultsFolder.reserve(place, run: run())
        let trial = try first.append(try RecordExamples.record(number: 1))
        let others = ["trials/notes.json", "histograms/mine.hlog", "curves/mine.svg", "todo.txt"]
        for name in ["histograms", "curves"] { try AtomicFile.makeFolder("\(scratch.path)/\(name)") }
        for name in others { try AtomicFile.write("mine", to: "\(scratch.path)/\(name)") }
        #expect(try ResultsFolder.load(from: scratch.path).records.count == 1)

        var second = try ResultsFolder.reserve(place, run: run())
        #expect(AtomicFile.exists(trial))
        try second.append(try RecordExamples.record(number: 2))
        #expect(!AtomicFile.exists(trial))
        for name in others { #expect(try AtomicFile.read("\(scratch.path)/\(name)") == Array("mine".utf8)) }
        #expect(try ResultsFolder.load(from: scratch.path).records.map(\.plan.number) == [2])
        place.leave()

        var files = try OwnFiles(in: scratch.path)
        try files.write("a report", to: "report.md")
        try AtomicFile.write("a report with notes", to: "\(scratch.path)/report.md")
        let changed = RecordError.notOurs(path: "\(scratch.path)/report.md")
        #expect(throws: changed) { try files.write("another report", to: "report.md") }
        #expect(throws: changed) { _ = try RunPlace(at: scratch.path) }
        #expect(try AtomicFile.read("\(scratch.path)/report.md") == Array("a report with notes".utf8))
    }
}
