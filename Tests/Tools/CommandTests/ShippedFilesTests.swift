import Foundation
import Harness
import InputFiles
import Systems
import Testing
import Tier

@Suite("The scenarios and gates inside the program", .slow, .takingTurns)
struct ShippedFilesTests {
    @Test(
        "each is listed and printed as it is in the checkout, under a name that nothing else has",
        arguments: ["Scenarios", "Gates"])
    func printed(kind: String) async throws {
        let source = Command.package.appending(path: "Benchmarks/\(kind)")
        try await TemporaryFolder.with { folder in
            let listing = try await Command.run(["list", kind.lowercased()], in: folder).output
            for file in try FileManager.default.contentsOfDirectory(atPath: source.path) {
                let name = String(file.dropLast(".yaml".count))
                #expect(listing.split(separator: "\n").contains { $0.hasPrefix("\(name) ") })
                #expect((try? SystemCatalogue.all.entry(named: name)) == nil)
                let text = try String(contentsOf: source.appending(path: file), encoding: .utf8)
                #expect(try await Command.run(["list", name], in: folder).output == text)
            }
        }
    }

    @Test("outside the checkout, a scenario's name gives the plan of its file")
    func planned() async throws {
        let file = try await Command.run(["run", "Benchmarks/Scenarios/default.yaml", "--dry-run"])
        try await TemporaryFolder.with { folder in
            let named = try await Command.run(["run", "default", "--dry-run"], in: folder)
            for typo in [["run", "defualt"], ["run", "default.yaml"], ["gate", "default"]] {
                try await Command.run(typo, in: folder).expect(status: 64, error: "'coordbench run default'")
            }
            #expect(named.status == 0 && named.output == file.output, "\(named.testDescription)")
        }
    }

    @Test("--version names the commit that was built")
    func version() async throws {
        let commit = try await Command.run([], shell: "git rev-parse --short=8 HEAD 2>/dev/null").output.dropLast()
        let version = try await Command.run(["--version"]).output
        #expect(version.hasPrefix("\(ProgramVersion.current) (revision \(commit)"), "\(version)")
    }

    @Test("--allow-invalid passes correct rows that aren't valid, and no unknown verdict")
    func allowInvalid() async throws {
        try await TemporaryFolder.with { folder in
            // The rows of a debug build aren't valid.
            for (flags, status) in [([], 5), (["--allow-invalid"], 0), (["--allow-invalid", "--no-judge"], Int32(5))] {
                let result = try await Command.run(
                    ["run", "unreplicated", "--clients", "2"] + flags, in: folder,
                    environment: ["COORDBENCH_QUICK": "1"])
                #expect(result.status == status, "\(flags): \(result.testDescription)")
            }
        }
    }
}
