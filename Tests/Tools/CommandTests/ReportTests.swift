import Foundation
import Testing
import Tier

@Suite("Printing a report", .takingTurns)
struct ReportTests {
    @Test("into a closed pipe is not an error, and a locale without UTF-8 gets ASCII", .slow)
    func surroundings() async throws {
        try await TemporaryFolder.with { folder in
            let run = try await Command.run(
                ["run", "jump"], in: folder, environment: ["COORDBENCH_QUICK": "1", "LC_ALL": "C"])
            #expect(run.output.contains("+ Correct") && run.output.allSatisfy(\.isASCII), "\(run.testDescription)")
            // If the parent ignores SIGPIPE, as some programs do, the write fails instead.
            for trap in ["", #"trap "" PIPE; "#] {
                let report = try await Command.run(
                    ["report", "results/latest", "--format", "json"], in: folder,
                    shell: trap + #"{ "$0" "$@"; echo "ended with $?" >&2; } | head -c 1 >/dev/null"#)
                #expect(!report.errors.contains("can't write"), "\(report.testDescription)")
                #expect(trap.isEmpty || report.errors.contains("ended with 0"), "\(report.testDescription)")
            }
        }
    }
}
