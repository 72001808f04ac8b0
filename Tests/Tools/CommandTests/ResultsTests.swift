import Foundation
import Testing
import Tier

@Suite("Results folders", .takingTurns)
struct ResultsTests {
    @Test("a report of a folder without a run ends with 65")
    func noResults() async throws {
        try await TemporaryFolder.with { folder in
            let result = try await Command.run(["report", folder.path])
            result.expect(status: 65, error: "holds no results (no run.json)")
            #expect(result.output.isEmpty)
        }
    }

    @Test(
        "a report of a damaged run ends with 65",
        arguments: ["{\"schema\": \"coordbench.run/1\", \"tri", "", "[]", "{}"])
    func damaged(text: String) async throws {
        try await TemporaryFolder.with { folder in
            try text.write(to: folder.appendingPathComponent("run.json"), atomically: true, encoding: .utf8)
            let result = try await Command.run(["report", folder.path])
            result.expect(status: 65, error: "run.json")
        }
    }

    @Test("a folder that can't be made ends a run with 73, before anything is measured")
    func unwritable() async throws {
        try await TemporaryFolder.with { folder in
            // A regular file at this path causes a failure even for root.
            try "".write(to: folder.appendingPathComponent("file"), atomically: true, encoding: .utf8)
            let result = try await Command.run(
                ["run", "raft", "--allow-debug", "--output", "\(folder.path)/file/results"])
            result.expect(status: 73, error: "choose another folder")
            #expect(result.output.isEmpty)
        }
    }

    @Test("concurrent runs get separate folders, and a refused run changes nothing", .slow)
    func ownFolders() async throws {
        try await TemporaryFolder.with { folder in
            let quick = ["COORDBENCH_QUICK": "1"]
            async let one = Command.run(["run", "jump"], in: folder, environment: quick)
            async let other = Command.run(["run", "pthread", "--clients", "2"], in: folder, environment: quick)
            for result in [try await one, try await other] {
                #expect(result.status == 5, "a debug build is never valid: \(result.testDescription)")
            }
            let runs = folder.appendingPathComponent("results/runs").path
            let before = try FileManager.default.contentsOfDirectory(atPath: runs).sorted()
            #expect(before.count == 2)
            for title in ["jump", "pthread"] {
                let name = try #require(before.first { $0.hasSuffix("Z-\(title)") }, "\(before)")
                let trials = try FileManager.default.contentsOfDirectory(atPath: "\(runs)/\(name)/trials")
                #expect(trials.count == 1 && trials[0].hasPrefix("001-\(title)-"), "\(trials)")
            }
            let latest = folder.appendingPathComponent("results/latest").path
            let last = try FileManager.default.destinationOfSymbolicLink(atPath: latest)
            #expect(before.map { "runs/\($0)" }.contains(last))
            // Nothing listens on port 1.
            for output in [[], ["--output", latest], ["--output", "\(runs)/\(before[0])"]] {
                let refused = try await Command.run(
                    ["run", "--connect", "127.0.0.1:1"] + output, in: folder, environment: quick)
                #expect(refused.status == 69, "\(refused.testDescription)")
            }
            #expect(try FileManager.default.contentsOfDirectory(atPath: runs).sorted() == before)
            #expect(try FileManager.default.destinationOfSymbolicLink(atPath: latest) == last)
            let history = try await Command.run(["history"] + before.map { "results/runs/\($0)" }, in: folder)
            #expect(history.errors.isEmpty, "\(history.testDescription)")
        }
    }

    @Test("standard output that is full ends with 74")
    func fullOutput() async throws {
        let result = try await Command.run(["list"], shell: #"exec "$0" "$@" >/dev/full"#)
        #expect(result.status == 74)
    }

    @Test("the floor is measured and printed as JSON")
    func floor() async throws {
        let result = try await Command.run(["floor", "--format", "json"])
        #expect(result.status == 0, "\(result.testDescription)")
        let object = try #require(try JSONSerialization.jsonObject(with: Data(result.output.utf8)) as? [String: Any])
        let floor = try #require(object["floor"] as? [String: Any])
        let sync = try #require(floor["sync"] as? [String: Any])
        #expect(try #require(sync["samples"] as? Int) > 0)
    }

    @Test("the floor of a folder that isn't there ends with 69")
    func noFolder() async throws {
        #expect(try await Command.run(["floor", "--folder", "/nowhere"]).status == 69)
    }
}
