import Foundation
import Testing
import Tier
import Yams

/// Runs the steps of the workflows in `Documentation/examples/ci`, in a project whose server is Redis.
@Suite("The CI workflows", .slow, .takingTurns, .serialized, .timeLimit(.minutes(20)))
struct WorkflowTests {
    private static let examples = Command.package.appending(path: "Documentation/examples")

    /// Makes an archive like that of `Packaging/build`, and a repository with a base and a change.
    private static let prepare = """
        set -e
        mkdir -p release/coordbench-0/bin temporary project
        ln -s "$0" release/coordbench-0/bin/coordbench
        tar -czf coordbench.tar.gz -C release coordbench-0
        cd project
        printf '#!/bin/sh\\nexec redis-server --save "" "$@"\\n' >server.sh
        printf 'server: server.sh\\n\\tinstall server.sh server\\n' >Makefile
        cp "$1" gate.yaml
        cp "$2" mine.yaml
        git init -q
        git add .
        for message in base change; do git -c user.name=t -c user.email=t@localhost commit -q --allow-empty -m $message; done
        git rev-parse HEAD~1
        """

    /// The job's scripts, with the variables that its service would set.
    private static func job(
        _ file: String, archive: String, base: String, in folder: URL
    ) throws -> (scripts: [String], variables: [String: String]) {
        let root = try #require(
            try Yams.compose(yaml: String(contentsOf: examples.appending(path: "ci/\(file)"), encoding: .utf8)))
        guard let job = root["jobs"]?["gate"] else {
            // GitLab runs all lines in one shell.
            let lines = ["before_script", "script"].flatMap { root["gate"]?[$0]?.array(of: String.self) ?? [] }
            let variables = ["COORDBENCH_ARCHIVE": archive, "CI_MERGE_REQUEST_DIFF_BASE_SHA": base]
            return ([lines.joined(separator: "\n")], variables.merging(["TMPDIR": "\(folder.path)/temporary"]) { $1 })
        }
        let contexts = ["${{ vars.COORDBENCH_ARCHIVE }}": archive]
        var variables = [
            "RUNNER_TEMP": "\(folder.path)/temporary", "GITHUB_PATH": "\(folder.path)/temporary/path",
            "GITHUB_STEP_SUMMARY": "\(folder.path)/summary.md",
        ]
        for (name, value) in try #require(job["env"]?.mapping) {
            variables[name.string ?? ""] = contexts[value.string ?? ""]
        }
        let path = #"[ ! -f "$GITHUB_PATH" ] || PATH=$(cat "$GITHUB_PATH"):$PATH"#
        return ((job["steps"]?.array() ?? []).compactMap { $0["run"]?.string }.map { "\(path)\n\($0)" }, variables)
    }

    // In quick mode a paired check has too few blocks to pass.
    @Test(
        "every step runs, and the gate leaves the files that the workflow keeps",
        arguments: Tier.sample(
            1,
            of: [
                ("github.yml", "ci/gate.yaml", Int32(5)), ("github.yml", "gate.yaml", 0),
                ("gitlab-ci.yml", "gate.yaml", 0),
                ("gitlab-ci.yml", "ci/gate.yaml", 5),
            ]))
    func steps(workflow: String, gate: String, status: Int32) async throws {
        try await TemporaryFolder.with { folder in
            let prepared = try await Command.run(
                [gate, "ci/mine.yaml"].map { Self.examples.appending(path: $0).path }, in: folder, shell: Self.prepare)
            try #require(prepared.status == 0, "\(prepared.testDescription)")
            let project = folder.appending(path: "project")
            let job = try Self.job(
                workflow, archive: "file://\(folder.path)/coordbench.tar.gz", base: String(prepared.output.dropLast()),
                in: folder)
            for script in job.scripts {
                let result = try await Command.run(
                    [], in: project, environment: job.variables.merging(["COORDBENCH_QUICK": "1"]) { $1 },
                    shell: "set -e\n\(script)")
                let expected = script.contains("coordbench gate") ? status : 0
                #expect(result.status == expected, "\(script): \(result.testDescription)")
            }
            let kept = ["project/gate/junit.xml"] + (workflow == "github.yml" ? ["summary.md"] : [])
            for file in kept {
                #expect(FileManager.default.contents(atPath: "\(folder.path)/\(file)")?.isEmpty == false)
            }
            guard status == 5 else { return }
            let verdicts = try await Command.run(["report", "gate/server", "--format", "csv"], in: project).output
            let rows = verdicts.split(whereSeparator: \.isNewline).dropFirst()
            #expect(!rows.isEmpty && rows.allSatisfy { $0.contains(",correct,") }, "\(verdicts)")
        }
    }
}
