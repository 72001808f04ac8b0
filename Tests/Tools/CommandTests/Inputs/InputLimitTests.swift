import Foundation
import Testing
import Tier

@Suite("The limits of inputs", .takingTurns)
struct InputLimitTests {
    @Test(
        "an input past its limit is refused in little memory",
        arguments: [
            ("truncate -s 8G baseline.csv; coordbench baseline show --baseline .", 65, "at most 64 MiB"),
            ("truncate -s 8G run.json; coordbench report .", 65, "at most 512 MiB"),
            ("yes '# x' | head -c 300000 | gzip > s.yaml; coordbench run s.yaml", 64, "at most 256 KiB"),
            ("coordbench run aliases.yaml --dry-run", 64, "more than 300000 values"),
            ("coordbench run ring --key-count 100M --dry-run", 64, "at most 67108864"),
            ("coordbench run unreplicated --value-size 16MiB --dry-run", 64, "of memory here"),
            ("coordbench place --algorithm ketama --nodes 500000 --keys aliases.yaml", 64, "the limit is 67108864"),
        ])
    func refusals(script: String, status: Int32, cause: String) async throws {
        let levels = (1...9).map { "a\($0): &a\($0) [" + String(repeating: "*a\($0 - 1),", count: 9) + "]\n" }
        let files = ["aliases.yaml": "a0: &a0 [x]\n" + levels.joined()]
        try await Command.script("ulimit -v 4000000; " + script, files: files).expect(status: status, error: cause)
    }
}
