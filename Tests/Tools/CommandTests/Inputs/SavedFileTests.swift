import Foundation
import Testing
import Tier

@Suite("Files as editors and spreadsheets save them", .slow, .takingTurns)
struct SavedFileTests {
    private static let baseline = """
        section,subject,operation,metric,value,lowest,highest,repetitions
        schema,,,,coordbench.baseline/1,,,
        exact,"raft, 3 nodes",put,bytes_per_op,290.1875,,,

        """

    /// Commands that write the file `plain` in another form.
    private static let savings = [
        #"printf '\357\273\277'; cat plain"#, "iconv -t UTF-16 plain", #"sed 's/$/\r/' plain"#,
        #"tr '\n' '\r' < plain"#,
        "sed G plain", #"printf %s "$(cat plain)""#, "gzip < plain",
    ]

    @Test(
        "every kind of file gives the same result in every form",
        arguments: [
            ("f.txt", "user:1001\ncart:77\n", "place --algorithm ring --nodes 50 --keys f.txt"),
            ("F.YAML", "trials:\n  - systems: raft\n    clients: 7\n", "run F.YAML --dry-run"),
            ("workloada", "recordcount=500\nreadproportion=0.5\nupdateproportion=0.5\n", "run workloada --dry-run"),
            ("t.csv", "time,key\n0.5,a\n0.75,b\n", "run raft --arrival trace:t.csv --dry-run"),
            ("baseline.csv", baseline, "baseline show --baseline ."),
            ("h.edn", CheckTests.good, "check h.edn --model register | grep -o '^correct\\|^[0-9]* operations'"),
        ])
    func forms(name: String, text: String, line: String) async throws {
        let result = try await Command.script(
            (["cat plain"] + Self.savings).map { "(\($0)) > \(name) && coordbench \(line) && echo ====" }
                .joined(separator: " &&\n"), files: ["plain": text])
        let outputs = result.output.components(separatedBy: "====\n").dropLast()
        #expect(result.status == 0 && outputs.count == Self.savings.count + 1, "\(result.testDescription)")
        #expect(Set(outputs).count == 1 && outputs.first != "", "\(result.testDescription)")
    }

    @Test("a baseline may have a title, semicolons, decimal commas and other columns")
    func spreadsheet() async throws {
        let saved = """
            Our baseline;;;;;;;;
            Note;Section;Subject;Operation;Metric;Value;Lowest;Highest;Repetitions
            ;schema;;;;coordbench.baseline/1;;;
            ;;;;;;;;
            mine;"exact";raft,\u{A0}3 nodes;put;bytes_per_op;290,1875;;;

            """
        let line = "coordbench baseline show --baseline ."
        let plain = try await Command.script(line, files: ["baseline.csv": Self.baseline])
        #expect(plain.output.contains("290.18"), "\(plain.testDescription)")
        #expect(try await Command.script(line, files: ["baseline.csv": saved]).output == plain.output)
    }

    @Test(
        "a trace's times are read in their unit",
        arguments: [
            ("0.1\n0.30000000000000004\n", ""), ("1700000000000\n1700000000200\n", "milliseconds since 1970"),
            ("key;time_ms\na;100\nb;300\n", ""), ("2024-05-01T10:00:00.9Z\n2024-05-01 12:00:01.1+02:00\n", ""),
            ("Our export\nkey\ttime\na\t0,1\nb\t0,3\n", "up to line 1 is skipped"),
            ("# timeMillis\n100\n300 # last\n", ""), ("response_time_ms,timestamp\n9,0.1\n2,0.3\n", ""),
            ("id,created_at\n1,2024-05-01T10:00:00.1Z\n2,2024-05-01T10:00:00.3Z\n", "column 2 ('created_at')"),
            ("2024-05-01 10:00:00,100\n2024-05-01 10:00:00,300\n", "are milliseconds"),
        ])
    func traces(text: String, note: String) async throws {
        let result = try await Command.script(
            "unset COORDBENCH_QUICK; coordbench run raft --arrival trace:t --dry-run", files: ["t": text])
        #expect(result.output.contains(" 400 ms"), "\(result.testDescription)")
        #expect(note.isEmpty ? result.errors.isEmpty : result.errors.contains(note), "\(result.testDescription)")
    }

    @Test(
        "a file that can't be read names the cause",
        arguments: [
            ("t", "time,key\nn/a,a\n1,b\n2,c\n", "t:2: 'n/a,a' isn't a time"),
            ("t", "time_ms\tkey\n0\ta\n1,250\tb\n", "a fraction or thousands"),
            ("t", "0\n#VALUE!\n2\n", "t:2: '#VALUE!' isn't a time"),
            ("t", "1.250;a\n3.100,5;b\n", "a fraction or thousands"),
            ("t", "0,25\n0,5\n", "may be one number or several columns"), ("t", "\n\n\n", "no arrivals"),
            ("s.yaml", "trials:\n\t- systems: raft\n", "indented with a tab"),
            ("s.yaml", "name:\u{A0}a\ntrials:\n  - systems: raft\n", "line 1 has a no-break space"),
            ("w.properties", "recordcount=5\nscanproportion=most\n", "scanproportion can't be 'most'"),
        ])
    func refusals(name: String, text: String, cause: String) async throws {
        let line = "coordbench run \(name == "t" ? "raft --arrival trace:t" : name) --dry-run"
        try await Command.script(line, files: [name: text]).expect(status: 64, error: cause)
    }

    @Test("a file that a scenario names is looked for in the current folder, and then beside the scenario")
    func beside() async throws {
        let files = [
            "s.yaml": "trials:\n  - {systems: raft, arrival: 'trace:t', region-matrix: m}", "t": "0\n0.2\n",
            "m": "a b: 1ms",
        ]
        func run(after line: String) async throws -> Command.Result {
            try await Command.script(
                "mkdir sub; mv s.yaml t m sub; \(line); coordbench run sub/s.yaml --dry-run", files: files)
        }
        try await run(after: "cp sub/t .").expect(status: 0, error: "t is taken from the current folder, not from sub/")
        try await run(after: "rm sub/t").expect(status: 64, error: "in the current folder and in sub/")
        try await run(after: "rm sub/m").expect(status: 64, error: "in the current folder and in sub/")
        #expect(try await run(after: "true").status == 0)
    }

    @Test("a stray copy of a trial's record is no repetition")
    func copiedRecord() async throws {
        let result = try await Command.script(
            """
            coordbench run jump --output r > /dev/null
            for file in r/trials/*.json; do cp "$file" "${file%.json} copy.json"; done
            coordbench report r --details
            """)
        #expect(result.output.contains("1 trial,"), "\(result.testDescription)")
    }
}
