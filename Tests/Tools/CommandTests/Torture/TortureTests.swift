import Foundation
import Testing
import Tier

@Suite("coordbench torture", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct TortureTests {
    private func script(_ text: String) async throws -> Command.Result {
        try await Command.script("unset COORDBENCH_QUICK; export MY_TOKEN=sesame2\n" + text)
    }

    /// Writes the file of a store that is sound until a command before its second start does harm.
    private func store(atRestart harm: String) -> String {
        let start =
            #"start: echo "diary <b> --password sesame1 and $MY_TOKEN"; if [ -e "$DATA/log" ]; then \#(harm); fi; "#
        let text = OwnSystem.smallStore("durable.py", way: "fsync", nodes: 1).replacing("start: ", with: start)
        return "cat >mine.yaml <<'END'\n\(text)\nEND\n"
    }

    @Test("it finds nothing in short rounds of every system", .enabled(if: Tier.isAll))
    func survey() async throws {
        let result = try await script("coordbench torture --time 90s --round 2s")
        #expect(result.status == 0 && result.output.contains("Nothing was found"), "\(result.testDescription)")
    }

    @Test("a sound system passes, and the summary says what was tried", .enabled(if: Tier.isAll))
    func pass() async throws {
        let result = try await script("coordbench torture raft --time 90s")
        #expect(result.status == 0 && result.output.contains("3 of 3 nodes led"), "\(result.testDescription)")
    }

    @Test(
        "players commit and audit transactions in each way in which a store commits, and one round is no pass",
        arguments: Tier.sample(1, of: ["mvcc", "percolator", "sharded-db-txn"]))
    func transactions(system: String) async throws {
        let result = try await script("coordbench torture \(system) --time 0s --torments damage garbage")
        #expect(result.status == 5 && result.output.contains("checked after faults"), "\(result.testDescription)")
    }

    @Test("it finds the writes that a log loses by skipping syncs")
    func skippedSync() async throws {
        let result = try await script(
            "coordbench torture unreplicated --torments kill --skip-sync --round 2s --shrink 0s >&2; echo $?; cat results/torture/*/events.txt"
        )
        #expect(result.output.hasPrefix("4\n") && result.output.contains("power-off 0"), "\(result.testDescription)")
    }

    @Test("a wrong answer comes with a command that repeats it, and with its evidence", .needs("python3"))
    func wrongAnswer() async throws {
        let result = try await script(
            store(atRestart: #"rm "$DATA/log""#) + """
                coordbench torture mine.yaml --key-count 4 --shrink 0s >out; echo $?; cat out >&2
                eval "$(grep '^ *coordbench run' out) --allow-debug -o again" >&2; echo $?
                cd again/evidence/*
                grep -c diary node-0.log
                grep -c 'diary &lt;b&gt;' index.html
                tar -tzf node-0-data.tar.gz | grep -c log
                coordbench check history.edn --model kv >&2; echo $?
                grep -c -m 1 '\tc[0-9.]*\tput k' history.tsv
                grep -rl sesame ../.. ../../../results
                """)
        #expect(result.output == "4\n4\n2\n2\n1\n4\n1\n", "\(result.testDescription)")
    }

    @Test("a second signal ends it at once, and names the folder that is left", .needs("python3"))
    func secondSignal() async throws {
        let result = try await script(
            store(atRestart: "true") + """
                "$0" torture mine.yaml -o out &
                until find out -name log 2>/dev/null | grep -q .; do sleep 0.1; done
                kill -STOP $!; kill -INT $!; kill -TERM $!; kill -CONT $!
                wait $!
                """)
        result.expect(status: 130, error: "the nodes' data is left in")
    }

    @Test("a finding is repeated", .needs("python3"), .enabled(if: Tier.isAll))
    func repeats() async throws {
        let result = try await script(store(atRestart: #"rm "$DATA/log""#) + "coordbench torture mine.yaml")
        #expect(result.status == 4 && result.output.contains("5 of 5"), "\(result.testDescription)")
    }

    @Test(
        "a node that doesn't start again, or never serves again, is a finding", .needs("python3"),
        .enabled(if: Tier.isAll),
        arguments: [("exit 3", "node 0 died by itself"), ("sleep 999", "took no connections")])
    func brokenRestart(harm: String, words: String) async throws {
        let result = try await script(store(atRestart: harm) + "coordbench torture mine.yaml --shrink 0s")
        #expect(result.status == 4 && result.output.contains(words), "\(result.testDescription)")
    }

    @Test("a gate stops at a finding, and passes no search that has tried too little", .needs("python3"))
    func gate() async throws {
        let result = try await Command.script(
            store(atRestart: #"rm "$DATA/log""#) + """
                echo 'checks: [{kind: torture, systems: mine.yaml, budget: 1m}]' >gate.yaml
                coordbench gate gate.yaml >&2; echo $?
                echo 'tolerates: [pause]' >>mine.yaml
                coordbench gate gate.yaml >&2; echo $?
                """)
        #expect(result.output == "4\n5\n", "\(result.testDescription)")
    }

    @Test(
        "wrong arguments are refused by name",
        arguments: [
            ("etcd --connect 127.0.0.1:1", "never uses running servers"), ("ring", "needs servers"),
            ("raft --nodes 3,5", "one value"), ("raft --faults flood", "No kind of fault"),
        ])
    func refusal(arguments: String, words: String) async throws {
        try await script("coordbench torture \(arguments)").expect(status: 64, error: words)
    }
}
