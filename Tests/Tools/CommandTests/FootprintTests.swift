import Testing
import Tier

@Suite("What a dry run says about running servers", .takingTurns)
struct FootprintTests {
    @Test(
        "it names the data, its size and its removal, and asks no server", .slow,
        arguments: [
            ("--connect 127.0.0.1:1", "up to 1000 keys under coordbench:????????:, about", "each key by its name"),
            ("--connect rediss://127.0.0.1:1", "up to 1000 keys", "each key by its name"),
            ("etcd-lock --connect etcd://127.0.0.1:1", "a lease and an empty key", "and the leases"),
            ("--connect zookeeper://127.0.0.1:1 --key-count 50", "up to 50 nodes", "the nodes one by one"),
            ("consul --connect 127.0.0.1:1 --key-prefix a/", "keys under a/", "clean consul --connect 127.0.0.1:1"),
            ("postgresql-2pc --connect postgresql://127.0.0.1:1,127.0.0.1:2", "prepared transactions", "DROP TABLE"),
        ])
    func dryRun(flags: String, creates: String, removes: String) async throws {
        let result = try await Command.run(Command.arguments(of: "coordbench run \(flags) --dry-run"))
        #expect(result.status == 0, "\(result.testDescription)")
        for words in [creates, removes, "coordbench clean"] {
            #expect(result.output.contains(words), "\(result.output)")
        }
    }

    @Test("clean needs an address")
    func cleanWithoutAddress() async throws {
        try await Command.run(["clean"]).expect(status: 64, error: "--connect")
    }
}
