import ByteCoding
import Foundation
import LoopbackRuntime
import ProtocolKit
import Testing
import Tier

@testable import Migration

/// A copy of a data folder that revision 9730b2a wrote. `Compatibility/main.py` checks what is served from these.
private final class Sample {
    let scratch = FileManager.default.temporaryDirectory.appendingPathComponent("coordbench-\(UUID())").path
    let name: String
    var data: String { "\(scratch)/served/\(name)/data" }

    init(_ name: String) throws {
        self.name = name
        let archive = URL(fileURLWithPath: #filePath).appending(
            path: "../../../../Compatibility/samples/9730b2a.tar.gz")
        // Cutting off most of the zeros makes the many copies cheap.
        try Self.shell(
            "mkdir '\(scratch)' && tar -xzf '\(archive.standardized.path)' --no-same-owner -C '\(scratch)' "
                + "./served/\(name) && truncate -s 64K '\(data)'/*/wal-*")
    }

    deinit { try? FileManager.default.removeItem(atPath: scratch) }

    static func shell(_ script: String) throws {
        let process = try Process.run(URL(fileURLWithPath: "/bin/sh"), arguments: ["-c", script])
        process.waitUntilExit()
        try #require(process.terminationStatus == 0, "\(script)")
    }

    /// A node's files, without the lock and the mark, which names the machine's start.
    static func files(in folder: String) throws -> [String: Data] {
        var files: [String: Data] = [:]
        for path in try FileManager.default.subpathsOfDirectory(atPath: folder) where !path.hasSuffix("lock") {
            let isMark = path.hasSuffix("synced")
            let data = FileManager.default.contents(atPath: "\(folder)/\(path)") ?? Data()
            files[path] = isMark ? data.prefix(16) : data
        }
        return files
    }

    func migration(_ folder: String? = nil, as system: String? = nil, nodes: Int = 3) -> NodeMigration {
        NodeMigration(
            folder: folder ?? "\(data)/node-1", system: system ?? name, nodes: nodes,
            identity: LogFormat.Identity(cluster: ClusterMigration.format2Cluster, node: 1))
    }

    func migrate(as system: String? = nil, nodes: Int = 3, replaced: [Int] = []) throws -> ClusterRecord? {
        try ClusterMigration(folder: data, variant: Variant(parsing: system ?? name), nodes: nodes, replaced: replaced)
            .run { _ in }
    }

    /// Expects a refusal that leaves every file as it is.
    func expectRefusal(_ words: String, sourceLocation: SourceLocation = #_sourceLocation, _ body: () throws -> Any?)
        throws
    {
        let before = try Self.files(in: data)
        let error = #expect(throws: RuntimeError.self, sourceLocation: sourceLocation) { try body() }
        #expect(error?.description.contains(words) == true, "\(error as Any)", sourceLocation: sourceLocation)
        #expect(try Self.files(in: data) == before, sourceLocation: sourceLocation)
    }

    func patch(_ path: String, at offset: UInt64, _ bytes: [UInt8]) throws {
        let file = try FileHandle(forUpdating: URL(fileURLWithPath: "\(data)/\(path)"))
        try file.seek(toOffset: offset)
        try file.write(contentsOf: bytes)
        try file.close()
    }
}

@Suite("The migration from log format 2", .takingTurns)
struct MigrationTests {
    private static let segment = "wal-0000000000000001"

    @Test("after a crash at any step, and another while that is settled, the next start ends with the same files")
    func crashes() throws {
        let sample = try Sample("raft")
        let original = try Sample.files(in: "\(sample.data)/node-1")
        var copies = 0
        /// Runs a migration and returns a copy of the folder after each step.
        func crashes(in folder: String) throws -> [String] {
            var states: [String] = []
            var migration = sample.migration(folder)
            migration.afterStep = {
                copies += 1
                states.append("\(sample.scratch)/crash-\(copies)")
                #expect(throws: Never.self) { try FileManager.default.copyItem(atPath: folder, toPath: states.last!) }
            }
            _ = try migration.run()
            return states
        }
        let first = try crashes(in: "\(sample.data)/node-1")
        let expected = try Sample.files(in: "\(sample.data)/node-1")
        #expect(first.count >= 12)
        for (name, contents) in original { #expect(expected["format-2/\(name)"] == contents) }
        for folder in first {
            for again in try crashes(in: folder) {
                _ = try sample.migration(again).run()
                #expect(try Sample.files(in: again) == expected, "\(again)")
            }
            #expect(try Sample.files(in: folder) == expected, "\(folder)")
        }
    }

    @Test("a write that fails leaves the old files, and the next start migrates them")
    func failedWrite() throws {
        let sample = try Sample("raft")
        let new = "\(sample.data)/node-1/migration/new"
        var migration = sample.migration()
        var isPlanted = false
        migration.afterStep = {
            guard !isPlanted, FileManager.default.fileExists(atPath: new) else { return }
            isPlanted = FileManager.default.createFile(atPath: "\(new)/\(Self.segment)", contents: nil)
        }
        try sample.expectRefusal("can't write") { try migration.run() }
        #expect(try sample.migration().run() == "\(sample.data)/node-1/format-2")
    }

    @Test("a cluster whose migration ended after one node is still recognised")
    func betweenNodes() throws {
        let sample = try Sample("raft")
        _ = try sample.migration().run()
        #expect(try sample.migrate()?.number == ClusterMigration.format2Cluster)
        for node in 0..<3 {
            #expect(try LogFolder.headers(in: "\(sample.data)/node-\(node)").map(\.format) == [4, 4])
        }
    }

    private static let groups: [[String]] = [
        ["unreplicated"], ["raft"], ["zab"], ["abd", "voting"], ["dynamo"], ["paxos"], ["multi-paxos"],
        ["primary-backup"], ["lock-server"], ["2pc"],
    ]

    @Test("a folder is refused to a system that stores something else", arguments: groups)
    func otherSystem(group: [String]) throws {
        let sample = try Sample(group[0])
        let nodes = try LogFolder.names(in: sample.data).count
        for system in Format2System.allCases.map(\.rawValue) + ["3pc"] where !group.contains(system) {
            try sample.expectRefusal("can't have written it; ") { try sample.migrate(as: system, nodes: nodes) }
        }
    }

    @Test("a log alone tells unreplicated from dynamo, also by keys whose length looks like a command's code")
    func logAlone() {
        let command: [UInt8] = [2, 2, 0, 0, 0, 97, 98, 1, 0, 0, 0, 99]
        let stored: [UInt8] = [2, 0, 0, 0, 97, 98, 1, 0, 0, 0, 0, 0]
        for (payload, system) in [(command, Format2System.unreplicated), (stored, .dynamo)] {
            let record = LogRecord(index: LogIndex(1), tag: 0, kind: 1, payload: Bytes(payload))
            let old = StoredState(incarnation: 1, discardedThrough: .zero, records: [record])
            #expect(Format2System.allCases.filter { $0.converted(old, node: 0, nodes: 1) != nil } == [system])
        }
    }

    @Test("a folder whose log the old revision still has open is refused")
    func stillServed() throws {
        let sample = try Sample("raft")
        let file = try FileHandle(forUpdating: URL(fileURLWithPath: "\(sample.data)/node-2/\(Self.segment)"))
        try sample.expectRefusal("is in use by process") { try sample.migrate() }
        try file.close()
    }

    @Test("another number of nodes, a lost node and presumed commit are refused")
    func otherCluster() throws {
        let sample = try Sample("2pc")
        try sample.expectRefusal("say --nodes 4") { try sample.migrate(nodes: 3) }
        try sample.expectRefusal("its log is gone") { try sample.migrate(nodes: 5) }
        try sample.expectRefusal("presumed abort") { try sample.migrate(as: "2pc[presumed=commit]", nodes: 4) }
        try Sample.shell("rm -r '\(sample.data)/node-3'")
        try sample.expectRefusal("2pc on 3 nodes can't have written it") { try sample.migrate(nodes: 3) }
    }

    @Test(
        "damage in one node is refused before any node is changed, unless that node is replaced",
        arguments: [
            ("truncate -s 2048 \(segment)", "had reached byte"), ("rm \(segment)", "is missing"),
            ("rm snapshot", "the log requires it"), ("truncate -s 100 snapshot", "checksum"),
            ("printf x | dd of=\(segment) bs=1 seek=70 conv=notrunc status=none", "checksum"),
            ("cp ../node-0/snapshot .", "another node"),
        ])
    func damage(script: String, words: String) throws {
        let sample = try Sample("raft")
        try Sample.shell("cd '\(sample.data)/node-2' && \(script)")
        try sample.expectRefusal(words) { try sample.migrate() }
        #expect(try sample.migrate(replaced: [2]) != nil)
    }

    @Test("a node with files of two formats is refused with both names")
    func mixed() throws {
        let sample = try Sample("raft")
        try sample.patch("node-1/snapshot", at: 8, [4])
        try sample.expectRefusal("\(Self.segment) has log format 2, and snapshot has format 4") { try sample.migrate() }
    }

    @Test("the log itself refuses format 2 and a newer format by name")
    func otherFormats() throws {
        let sample = try Sample("unreplicated")
        for (format, words) in [(UInt8(2), "has log format 2; "), (5, "has log format 5, and this coordbench reads")] {
            try sample.patch("node-0/\(Self.segment)", at: 8, [format])
            try sample.expectRefusal(words) { try StandaloneLog(folder: "\(sample.data)/node-0", durability: .synced) }
        }
    }

    @Test("Zab's hard state loses the proposer's field if it has none")
    func zabWithoutProposer() {
        let old = StoredState(
            incarnation: 1, hardState: Bytes([7, 0, 0, 0, 0, 0, 0, 0, 0, 6, 0, 0, 0, 1]), discardedThrough: .zero,
            records: [])
        #expect(
            Format2System.zab.converted(old, node: 0, nodes: 3)?.hardState?.array == [7, 0, 0, 0, 0, 6, 0, 0, 0, 1])
    }
}
