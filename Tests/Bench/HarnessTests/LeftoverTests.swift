import Synchronization
import Testing
import Tier

@testable import Deployments
@testable import Harness
@testable import LoadGeneration
@testable import RESPServers

@Suite("Telling a load's names from an application's", .takingTurns)
struct LeftoverTests {
    private func leftovers(_ names: [String], start: String? = nil) -> [Leftover] {
        var survey = LeftoverSurvey(start: start)
        for name in names { survey.note(name, behind: survey.start, as: "keys") { $0 == "k#" } }
        return survey.leftovers
    }

    @Test("each drawn prefix is found again", arguments: [nil, "app:", "a/b/"])
    func drawn(start: String?) {
        for prefix in (0..<200).map({ _ in RunPrefix.drawn(behind: start) }) {
            let found = leftovers([prefix + "k0", prefix + "k17"], start: start)
            #expect(found.map(\.prefix) == [prefix] && found[0].counts == ["keys": 2] && found[0].foreignName == nil)
        }
    }

    @Test("the checksum of a tag stays what released revisions have written")
    func checksum() { #expect(leftovers(["app:Ab3dEbZ2:k1"], start: "app:").count == 1) }

    @Test("a tag without a checksum counts only behind the default start, and only if it is no word or date")
    func unchecked() {
        #expect(leftovers(["coordbench:Zq3xT9bA:k1"]).count == 1)
        #expect(leftovers(["app:Zq3xT9bA:k1"], start: "app:").isEmpty)
        let names = ["Settings:k1", "settings:k1", "20240131:k1", "Zq3xT9bA", "Zq3xT9bAk1", "Zq3x:k1", "k1", ""]
        #expect(leftovers(names.map { "coordbench:" + $0 }).isEmpty)
    }

    @Test("one name that no load makes keeps its whole prefix", arguments: ["owner", "k1x", "k#", ""])
    func foreign(name: String) {
        let prefix = RunPrefix.drawn(behind: nil)
        #expect(leftovers([prefix + name, prefix + "k1"]).map(\.foreignName) == [prefix + name])
    }

    @Test("a long removal reports every two seconds, and a short one never")
    func progress() {
        let lines = Mutex<[String]>([])
        let progress = RemovalProgress { line in lines.withLock { $0.append(line) } }
        for second in UInt64(0)...4 { progress.advance(by: 10, of: 50, at: second * 1_000_000_000) }
        #expect(lines.withLock { $0 } == [30, 50].map { "removing the load's data: \($0) of 50 deleted" })
    }

    @Test(
        "keyspace notifications matter only if a load's events may reach a subscriber",
        arguments: [
            ("", "__keyevent@0__:set", true, false), ("xE", "__keyevent@0__:expired", true, false),
            ("AE", "__keyevent@0__:expired", false, false), ("gE", "__keyevent@0__:del", false, true),
            ("$K", "news", true, true), ("A", "news", true, false),
        ])
    func notifications(flags: String, channel: String, hasPatterns: Bool, notifies: Bool) {
        #expect(ServerState.notified(flags: flags, channels: [channel], hasPatterns: hasPatterns).isEmpty != notifies)
    }
}
