import Foundation
import Testing
import Tier

@Suite("Lessons and diagrams", .slow, .takingTurns)
struct ExplainTests {
    private static let lessons = [
        "election", "lost-write", "split-brain", "blocking", "fencing", "write-skew", "byzantine", "rebalancing",
        "retry-storm",
    ]

    @Test("a lesson's run bears out its text, and the command at its end runs", arguments: lessons)
    func lesson(name: String) async throws {
        let result = try await Command.script(
            "unset COORDBENCH_QUICK; coordbench explain \(name) && grep -c '<b>Why' results/latest/report.html")
        #expect(result.status == 0 && result.output.contains("Why: "), "\(result.testDescription)")
        guard let next = result.output.split(separator: "\n").first(where: { $0.hasPrefix("  coordbench ") }),
            Tier.isAll || next.contains("simulate")
        else { return }
        let further = try await Command.script(String(next))
        #expect(further.status == (name == "byzantine" ? 4 : 0), "\(further.testDescription)")
    }

    @Test("the lessons are listed, their scenarios are ordinary ones, and a wrong name gets a suggestion")
    func listing() async throws {
        let list = try await Command.script("coordbench explain").output
        #expect(
            list.split(separator: "\n").filter { $0.first?.isLetter == true }.map { $0.prefix { $0 != " " } }
                == Self.lessons.sorted().map { $0[...] })
        let plan = try await Command.script(
            "coordbench explain blocking --scenario > mine.yaml && coordbench run mine.yaml --dry-run")
        #expect(plan.status == 0 && plan.output.contains("paxos-commit"), "\(plan.testDescription)")
        try await Command.script("coordbench explain elektion").expect(status: 64, error: "election")
    }

    @Test("a trace has short lines in the paper's terms")
    func trace() async throws {
        let trace = try await Command.script("coordbench simulate pbft --seeds 1 --operations 5 --fault none --trace")
            .output
        #expect(trace.contains(/\n\d+\.\d{3} n\d → n\d vote prepare view 0 height 1/))
        #expect(!trace.contains("Ledgers.") && trace.split(separator: "\n").allSatisfy { $0.count <= 240 })
    }

    @Test("a diagram has the shrunk failure, replaces only another diagram, and needs no network")
    func diagram() async throws {
        let simulate = "coordbench simulate 'pbft[twins=2]' --nodes 6 --seeds 1 --output"
        let result = try await Command.script(
            "\(simulate) a.html >&2; \(simulate) a.html >&2; status=$?; cat a.html; exit $status")
        #expect(result.status == 4 && result.output.contains("seed 1, shrunk"), "\(result.errors)")
        let data = try #require(result.output.firstMatch(of: /const events=(.*);\n/)?.1)
        let events = try #require(try JSONSerialization.jsonObject(with: Data(data.utf8)) as? [[String: Any]])
        #expect(
            Set(events.compactMap { $0["kind"] as? String }).isSuperset(of: [
                "message", "lost", "cut", "sync", "role", "violation",
            ]))
        let messages = events.filter { $0["kind"] as? String == "message" }
        #expect(messages.allSatisfy { $0["sentNanoseconds"] as? Int ?? .max < $0["nanoseconds"] as? Int ?? 0 })
        #expect(!result.output.contains(/src=|href=|@import|fetch\(/))
        let refused = try await Command.script(
            "echo mine > a.html; \(simulate) a.html; status=$?; cat a.html; exit $status")
        refused.expect(status: 64, error: "is no page of 'coordbench simulate'")
        #expect(refused.output == "mine\n")
        for place in ["mkfifo a.html", "ln -s nowhere a.html"] {
            try await Command.script("\(place); \(simulate) a.html").expect(status: 64, error: "is no page")
        }
        try await Command.script("\(simulate) missing/a.html").expect(status: 64, error: "can be written to")
    }

    @Test(
        "lists and simulations fit a terminal of 80 columns",
        arguments: ["list", "list dynamo", "list scenarios", "simulate 2pc --seeds 1"])
    func fits(command: String) async throws {
        let result = try await Command.script(
            "script -qec \"stty cols 80; NO_COLOR=1 '\(Command.executable.path)' \(command) 2>/dev/null\" /dev/null")
        let lines = result.output.split(whereSeparator: \.isNewline)
        #expect(lines.count > 10 && lines.filter { $0.count > 80 } == [], "\(result.testDescription)")
    }

    @Test("a vote of two-phase commit is traced after the sync that it waits for")
    func syncBeforeVote() async throws {
        let trace = try await Command.script(
            "coordbench simulate 2pc --seeds 1 --operations 30 --fault '@0s kill 0 at votes-in' --trace"
        ).output
        let (sync, vote) = (
            try #require(trace.firstRange(of: " n1 synced ")), try #require(trace.firstRange(of: " n1 → n0 vote "))
        )
        #expect(sync.lowerBound < vote.lowerBound)
    }

    @Test("a pass says that participants were blocked")
    func blocking() async throws {
        let result = try await Command.script("coordbench simulate 2pc --seeds 1..3")
        #expect(
            result.output.split(separator: "\n")[1].hasPrefix("A participant was blocked"), "\(result.testDescription)")
    }
}
