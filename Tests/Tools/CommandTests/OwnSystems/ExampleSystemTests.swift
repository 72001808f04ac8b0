import Foundation
import Records
import Testing
import Tier

@Suite(
    "The examples of other products", .needs("python3"), .enabled(if: Tier.isAll), .takingTurns,
    .timeLimit(.minutes(20)))
struct ExampleSystemTests {
    private static let folder = Command.package.appendingPathComponent("Documentation/examples/systems")
    private static let environment = [
        "PATH": "\(Command.package.path)/.build/examples/bin:\(ProcessInfo.processInfo.environment["PATH"] ?? "")",
        "PYTHONDONTWRITEBYTECODE": "1",
    ]

    @Test(
        "a kill, a pause and a cut land on their hosts",
        arguments: ["galera", "zookeeper"] + (Tier.isInstalled("mongod") ? ["mongodb"] : []))
    func faults(name: String) async throws {
        let faults = "--fault '1s pause 1 for 1s' --fault '4s partition 2|rest for 3s' --fault '12s kill 1 for 1s'"
        try await RealRun.showing(
            "\(name).yaml --rate 50 \(faults)", seconds: 30, in: Self.folder, environment: Self.environment
        ) { $0.happenedFaults.count == 6 }
    }

    @Test("a lock that ends with its connection passes the repeat of its faults")
    func unstakedLock() async throws {
        let example = try String(contentsOf: Self.folder.appendingPathComponent("zookeeper.yaml"), encoding: .utf8)
        let text = example.replacing("service: key-value", with: "service: lock")
        let run = try await OwnSystem.run(text, "--fault '1s kill 0 for 1s'")
        let record = try #require(run.records.first, "\(run.result.testDescription)")
        #expect(record.verdict.isCorrect && record.hasQuietRepeat, "\(run.result.testDescription)")
    }

    @Test(
        "the libraries keep their promises",
        arguments: ["pottery.yaml --clients 3", "uhashring.yaml --key-count 10000"])
    func libraries(line: String) async throws {
        try await RealRun.showing(line, seconds: 3, in: Self.folder, environment: Self.environment)
    }
}
