import Testing
import Tier

@Suite("A summary hides no bad news", .slow, .takingTurns)
struct SummaryCommandTests {
    @Test(
        "its sentence is about what went wrong",
        arguments: [
            ("raft zab --rate 300 --fault '500ms kill 0' --fault '600ms kill 1'", "no end of the outage was seen"),
            ("raft zab --rate 500 --rtt 20ms", "The load was too high for raft and zab"),
            (
                "unreplicated --rate 100 --capacity 100000 --rtt 20ms --jitter 10ms --timeout 22ms",
                "no fault explains that"
            ),
            ("raft zab --rate 300 --fault '500ms kill 2' --repetitions 4", "didn't happen alike in all repetitions"),
            (
                "raft zab --rate 50 --fault '500ms kill leader' --rtt 1ms,2ms,3ms,4ms,5ms,6ms,7ms,8ms,200ms",
                "round trip 200 ms, simulated)"
            ),
            ("'mvcc[level=snapshot-isolation]' --nodes 1 --mix write-skew --think 10ms", "Write skew was seen"),
        ])
    func badNews(run: String, words: String) async throws {
        let result = try await Command.script(
            "unset COORDBENCH_QUICK; coordbench run \(run) --runtime simulator --duration 2s")
        #expect(result.output.contains(words), "\(result.testDescription)")
    }
}
