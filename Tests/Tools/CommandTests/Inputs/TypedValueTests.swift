import Testing
import Tier

@Suite("Values as people type them", .slow, .takingTurns)
struct TypedValueTests {
    @Test(
        "the plan shows what was meant",
        arguments: [
            ("raft --clients '1, 8'", "2 trials"), ("raft --duration 1m30s", "1 min 30 s"), ("Raft 2PC", "2pc"),
            ("raft --value-size 1k,4KiB", "4096"), ("raft --mix read=0.95,write=0.05", "get=95,put=5"),
            ("raft --fail-if 'p99.9 > 5ms'", "1 trial"), ("raft --key-count 77,99", "key-count"),
        ])
    func plans(flags: String, shown: String) async throws {
        let result = try await Command.script("unset COORDBENCH_QUICK; coordbench run \(flags) --dry-run")
        #expect(result.status == 0 && result.output.contains(shown), "\(result.testDescription)")
        #expect(result.errors.isEmpty)
    }

    @Test(
        "a comma with two meanings gets a warning",
        arguments: [
            ("raft --rate 2,500", "2 trials", "read as 2 values"),
            ("raft --value-size 4,096", "1 trial", "value, 4096"),
            ("s.yaml", "1 trial", "one mix, get=95,put=5"),
        ])
    func commas(flags: String, shown: String, warning: String) async throws {
        let result = try await Command.script(
            "unset COORDBENCH_QUICK; coordbench run \(flags) --dry-run",
            files: ["s.yaml": "trials:\n  - {systems: raft, mix: [get=95,put=5]}"])
        result.expect(status: 0, error: warning)
        #expect(result.output.contains(shown), "\(result.testDescription)")
    }

    @Test(
        "no form of an address shows its password",
        arguments: [
            "--connect redis://:S3,CRET@127.0.0.1:1", "redis://:S3CRET@127.0.0.1:1", "--connect :S3CRET@127.0.0.1:1",
            "--connect redis://127.0.0.1:1?password=S3CRET", "--connect rediss://a:S3CRET@127.0.0.1:1",
            "--connect redis://:S3CRET@127.0.0.1:x", "raft --clients redis://:S3CRET@127.0.0.1:1",
            "--connect redis://:p@S31,CRET@127.0.0.1:1", "--conect redis://:S3CRET@127.0.0.1:1",
        ])
    func passwords(flags: String) async throws {
        let result = try await Command.script("set -f; coordbench run \(flags) --dry-run --format json")
        let shown = result.output + result.errors
        #expect([0, 64].contains(result.status) && !shown.isEmpty, "\(result.testDescription)")
        #expect(!shown.contains("S3") && !shown.contains("CRET"), "\(result.testDescription)")
    }

    @Test("formulas and escape sequences reach no output")
    func text() async throws {
        let result = try await Command.script(
            "coordbench run s.yaml --output r; cat r/results.csv r/report.md",
            files: ["s.yaml": #"{name: "a\e]0;b\a", trials: [{group: "=1+1\e[31m\n# x", systems: jump}]}"#])
        #expect(result.output.contains(#",'=1+1\u001b[31m\n# x,"#), "\(result.testDescription)")
        #expect(!(result.output + result.errors).contains { $0 == "\u{1B}" || $0 == "\u{7}" })
        #expect(!result.output.contains("\n# x"))
    }
}
