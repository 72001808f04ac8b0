import Foundation
import Records
import Testing
import Tier

@Suite("The steps of a cluster's start", .needs("python3"), .slow, .takingTurns, .timeLimit(.minutes(20)))
struct StartStepTests {
    private let store = OwnSystem.smallStore("forwarder.py", way: "half-close", nodes: 2)

    @Test("each step runs in its place, and only the very first start is marked")
    func order() async throws {
        let steps = """
            start-order: in-turn
            files: {conf/name: file$ID}
            setup: cat "$DATA/conf/name" >>trace
            cluster-setup: printf ,cluster >>trace
            ready: printf ,ready$ID >>trace
            """
        let file = store.replacing("start: ", with: "start: printf ,start$ID$FIRST_START >>trace; ") + steps
        let check =
            "--drill-evidence exit-code --fault '0s run: grep -x file0file1,start0true,start1,cluster,ready0,ready1 trace'"
        let run = try await OwnSystem.run(file, "--duration 1s --warm-up 0s --think 20ms --timeout 10s \(check)")
        #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
    }

    @Test("an adapter starts before there is a leader, and again if it needs one", arguments: [false, true])
    func earlyAdapter(needsLeader: Bool) async throws {
        let wait = needsLeader ? "test -e elected || exit 1; " : ""
        let file = OwnSystem(client: .adapter).text.replacing("adapter: ", with: "adapter: touch asked; \(wait)")
        let leader = "leader: test -e asked && touch elected && echo 0\n"
        let run = try await OwnSystem.run(file + leader, "--duration 300ms --warm-up 0s --timeout 10s")
        #expect(run.records.map(\.verdict) == [.correct], "\(run.result.testDescription)")
    }

    @Test(
        "a step that fails or hangs is named, and leaves nothing",
        arguments: [
            ("setup: echo no disk; exit 3", "no disk"),
            ("setup: sleep 600\nstart-timeout: 200ms", "didn't end within 200 ms"),
            ("ready: 'false'\nstart-timeout: 500ms", "the command under ready:"),
        ])
    func trouble(step: String, words: String) async throws {
        try await OwnSystem.run(store + step, "").result.expect(status: 69, error: words)
    }
}
