import Foundation
import Gates
import Placement
import Records
import Systems
import Testing
import Tier
import UserText
import Workload

@testable import CoordbenchCommand
@testable import Harness
@testable import InputFiles

/// The generated pages of the reference, which `COORDBENCH_UPDATE_GOLDEN=1` rewrites.
@Suite("The reference", .takingTurns)
struct ReferenceTests {
    private func expect(_ name: String, title: String, _ blocks: [String]) throws {
        let page = Page(path: "Documentation/reference/\(name).md")
        let text = (["<!-- Generated from the code. -->\n# \(title)"] + blocks).joined(separator: "\n\n") + "\n"
        if ProcessInfo.processInfo.environment["COORDBENCH_UPDATE_GOLDEN"] == "1" {
            try Data(text.utf8).write(to: page.file)
        }
        let isCurrent = try page.text == text
        #expect(isCurrent, "\(page) is out of date; set COORDBENCH_UPDATE_GOLDEN=1")
    }

    private func table(_ header: [String], _ rows: [[String]]) -> String {
        ([header, header.map { _ in "---" }] + rows).map { cells in
            "| " + cells.map { $0.replacing("|", with: "\\|") }.joined(separator: " | ") + " |"
        }.joined(separator: "\n")
    }

    private func output(_ arguments: [String]) async throws -> String {
        let result = try await Command.run(arguments, environment: ["COLUMNS": "110"])
        #expect(result.status == 0)
        return result.output.trimmingCharacters(in: .newlines)
    }

    private func block(_ text: String) -> String { "```text\n\(text)\n```" }

    @Test("the page of commands has the help of each", .slow)
    func commands() async throws {
        var names: [[String]] = []
        for command in Coordbench.configuration.subcommands {
            let name = command.configuration.commandName ?? ""
            names += [[name]] + command.configuration.subcommands.map { [name, $0.configuration.commandName ?? ""] }
        }
        var blocks = ["`coordbench help COMMAND` prints the same."]
        var owners: [String: String] = [:]
        for name in names.map({ $0.joined(separator: " ") }) {
            let help = try await output(["help"] + name.components(separatedBy: " "))
            // A group of flags that an earlier command has too stands only there.
            let paragraphs = help.components(separatedBy: "\n\n").map { paragraph in
                let lines = paragraph.split(separator: "\n")
                guard lines.count > 4, lines[0].wholeMatch(of: /[A-Z, ]+:/) != nil else { return paragraph }
                defer { owners[paragraph] = owners[paragraph] ?? name }
                return owners[paragraph].map { "\(lines[0]) as for '\($0)'" } ?? paragraph
            }
            blocks += ["## \(name)", block(paragraphs.joined(separator: "\n\n"))]
        }
        try expect("commands", title: "Commands", blocks)
    }

    @Test("the page of faults is what 'list faults' prints")
    func faults() async throws {
        try expect("faults", title: "Faults", [block(try await output(["list", "faults"]))])
    }

    @Test("the page of scenarios has every key, and all that is built in")
    func scenarios() async throws {
        let keys = TrialSetting.all.map { ["`\($0.name)`", $0.help, $0.usual ?? ""] }
        try expect(
            "scenarios", title: "Scenarios",
            [
                "A [scenario file](../tutorial.md#save-a-run-as-a-scenario) has a `name`, a `description`, `defaults` "
                    + "and a list of `trials`. The last two take these keys.",
                table(["key", "meaning", "default"], keys), "## Built-in scenarios",
                block(try await output(["list", "scenarios"])), "## Built-in gates",
                block(try await output(["list", "gates"])), "## Lessons", block(try await output(["explain"])),
            ])
    }

    @Test("the page of exit codes has each of them")
    func exitCodes() throws {
        let rows = ExitStatus.allCases.map { ["\($0.rawValue)", $0.meaning] }
        try expect(
            "exit-codes", title: "Exit codes",
            [table(["code", "meaning"], rows), "In a gate the worst outcome wins: 4, then 3, then 5."])
    }

    @Test("the page of limits has the program's")
    func limits() throws {
        let counts: KeyValuePairs<String, Int> = [
            "values of a YAML file, with its aliases expanded": YAMLText.mostValues,
            "levels of a YAML file": YAMLText.deepest, "entries under `trials`": ScenarioFile.mostEntries,
            "trials of a plan": Plan.mostTrials, "checks of a gate": GateFile.mostChecks,
            "blocks of a comparison": PairedDesign.mostBlocks,
            "seeds of `simulate`": Int(ClosedRange<UInt64>.mostSeeds),
            "arrivals of a trace": ArrivalTrace.largestCount, "clients": UserGroup.mostClients,
            "occurrences of a repeated fault": Int(TimedFault.mostOccurrences),
            "bytes of a value under `--connect`": SizeDistribution.largestSize,
            "keys of a placement trial": PlacementPlan.keyRange.upperBound,
            "points on a ring": ConsistentHashRing.pointLimit,
        ]
        try expect(
            "limits", title: "Limits",
            [
                "An input past its limit is refused before anything runs. A compressed file counts after unpacking. "
                    + "Each [system](systems.md) lists its own limits.",
                table(["input", "largest size"], InputLimit.all.map { [$0.subject, $0.size] }),
                table(["what is counted", "at most"], counts.map { [$0.key, "\($0.value)"] }),
            ])
    }

    @Test("every system says what it leaves out")
    func omissions() {
        #expect(CatalogueListing(.all).systems.filter { $0.notes.leavesOut.isEmpty }.map(\.name) == [])
    }
}
