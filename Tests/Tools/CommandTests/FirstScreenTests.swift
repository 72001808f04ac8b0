import Testing
import Tier

@Suite("The first screen of a page, in Chromium", .slow, .takingTurns, .enabled(if: Tier.isAll))
struct FirstScreenTests {
    private static let look = "python3 '\(Command.package.path)/Tests/Tools/CommandTests/first_screen.py'"

    @Test("it has the verdict and a chart, on a desktop and on a phone, in light and in dark")
    func pages() async throws {
        let golden = "\(Command.package.path)/Tests/Bench/ReportingTests/Golden/report.html"
        let simulated = "--runtime simulator --allow-debug --warm-up 100ms"
        let result = try await Command.script(
            """
            unset COORDBENCH_QUICK
            exec 3>&1 >&2
            coordbench run raft \(simulated) --rate 500 --duration 2s --fault '1s kill leader' -o single
            COORDBENCH_QUICK=1 coordbench run unreplicated --find-max 'p99 < 50ms' -o search
            coordbench run ring --allow-debug --duration 100ms -o placement
            coordbench compare raft unreplicated --allow-debug --blocks 9 --duration 100ms --warm-up 50ms -o comparison
            coordbench tune raft --rtt 20ms --timeouts 100,400,800 --crashes 2 --duration 5s -o tune
            coordbench limit raft --vary sync-latency --until leader-loss --runtime simulator --duration 2s -o limit
            for lesson in lost-write byzantine retry-storm; do coordbench explain $lesson -o $lesson; done
            coordbench simulate 'pbft[twins=2]' --nodes 6 --output fork.html
            \(Self.look) */*.html fork.html '\(golden)' >&3
            """)
        #expect(result.output == "11 pages are fine\n", "\(result.testDescription)")
    }

    @Test("a page whose chart lies too low is found")
    func lowChart() async throws {
        let page = "<ul class=said><li>ok</ul><div style=height:900px></div><svg role=img><rect/></svg>"
        let result = try await Command.script("echo '\(page)' > a.html; \(Self.look) a.html")
        #expect(result.output.contains("a.html at 400 pixels lacks its chart"), "\(result.testDescription)")
    }
}
