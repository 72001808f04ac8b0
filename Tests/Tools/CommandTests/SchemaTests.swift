import Foundation
import Testing
import Tier

@testable import Records

@Suite("The published schema of results.json", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct SchemaTests {
    private static let schema = Command.package.appendingPathComponent("Documentation/results.schema.json")
    private static let python = Command.package.appendingPathComponent(".build/witnesses/bin/python3").path

    /// A short trial of every family, kind of subject and kind of load.
    private static func scenario(servers: [RedisServer]) -> String {
        """
        name: everything
        defaults: {duration: 200ms, warm-up: 0s}
        trials:
          - {systems: [mcs, ring, jump]}
          - {systems: [2pc, saga, maekawa], clients: 4}
          - {systems: lock-server, population: [1 mix acquire hold 1ms, 2 mix try-acquire think exponential:1ms]}
          - {systems: raft, clients: 2, timeout: 300ms, faults: ['50ms partition leader,c0|rest', 150ms heal]}
          - {systems: raft, runtime: simulator, clients: 2, rtt: 1ms, jitter: 1ms, bandwidth: 1GB/s, sync-latency: 1ms,
             disk-bandwidth: 1GB/s, capacity: 9000, retry: budget, faults: [every 100ms kill follower]}
          - {systems: raft, runtime: simulator, region-matrix: three-regions, duration: 1s}
          - {systems: 2pc, clients: 2, timeout: 300ms, faults: [50ms kill coordinator at decided]}
          - {systems: unreplicated, isolation: shared, rate: 500, arrival: poisson, shape: 'ramp:0.5..1'}
          - {systems: unreplicated, isolation: shared, rate: 100, find-max: 'p50 < 1ns'}
          - {connect: [\(servers.map { "'127.0.0.1:\($0.port)'" }.joined(separator: ", "))], clients: 2}

        """
    }

    /// How a run's `results.json` breaks the schema; empty if it doesn't.
    static func errors(in results: URL) async throws -> String {
        let script = """
            import sys, json, jsonschema
            schema, document = (json.load(open(path)) for path in sys.argv[1:])
            for error in jsonschema.Draft202012Validator(schema).iter_errors(document):
                print(*error.absolute_path, error.message[:300])
            """
        let validation = try await Command.run(
            [python, "-c", script, schema.path, "results.json"], in: results, shell: "exec \"$@\"")
        return validation.output + validation.errors
    }

    @Test(
        "results of every family pass the schema, which also has every field that they left out",
        .needs("redis-server"),
        .needs(python))
    func everyFamily() async throws {
        try await TemporaryFolder.with { folder in
            let first = try await RedisServer(in: folder)
            defer { first.stop() }
            let second = try await RedisServer(in: folder)
            defer { second.stop() }
            try Self.scenario(servers: [first, second])
                .write(to: folder.appendingPathComponent("all.yaml"), atomically: true, encoding: .utf8)
            let run = try await Command.run(["run", "all.yaml", "--allow-debug", "--live", "off"], in: folder)
            // No rate meets the search's objective.
            try #require([3, 5].contains(run.status), "\(run.testDescription)")
            #expect(run.errors.contains("127.0.0.1:\(second.port) got no load"), "\(run.testDescription)")

            #expect(try await Self.errors(in: folder.appendingPathComponent("results/latest")) == "")

            let results = try ResultsFolder.load(from: folder.appendingPathComponent("results/latest").path)
            #expect(Set(results.records.map(\.plan.family)).count == 4)
            #expect(Set(results.records.map(\.plan.subject)).count == 4)
            var fields = try SchemaFields(of: Self.schema)
            fields.compare(results.run, withDefinition: "RunRecord")
            for record in results.records { fields.compare(record, withDefinition: "TrialRecord") }
            #expect(fields.missing.sorted() == [])
        }
    }
}

/// Finds the stored properties and enumeration cases of records that a schema lacks, whether or not a record uses them.
private struct SchemaFields {
    private typealias Node = [String: Any]

    /// Types whose JSON isn't made of their stored properties, and properties that aren't written.
    private static let exceptions = [
        "LatencyHistogram", "Timeline", "OperationRecord.knownServedShare", "PlannedTrial.isQuietRepeat",
        "PlannedTrial.hasBusyHolders", "PlannedTrial.crashSeries",
    ]

    private let definitions: [String: Node]
    private(set) var missing: Set<String> = []

    init(of file: URL) throws {
        let schema = try JSONSerialization.jsonObject(with: try Data(contentsOf: file)) as? Node
        definitions = try #require(schema?["$defs"] as? [String: Node])
    }

    mutating func compare(_ value: Any, withDefinition name: String) {
        guard !Self.exceptions.contains(name) else { return }
        compare(value, with: definitions[name] ?? [:], named: name)
    }

    private mutating func compare(_ value: Any, with node: Node, named name: String) {
        let mirror = Mirror(reflecting: value)
        if mirror.displayStyle == .optional || "\(type(of: value))".hasPrefix("Annotation<") {
            for child in mirror.children { compare(child.value, with: node, named: name) }
        } else if let reference = (node["$ref"] as? String)?.split(separator: "/").last {
            compare(value, withDefinition: String(reference))
        } else if let items = node["items"] as? Node {
            for child in mirror.children { compare(child.value, with: items, named: name) }
        } else if let words = node["enum"] as? [String], let type = type(of: value) as? any CaseIterable.Type {
            for word in Self.words(of: type) where !words.contains(word) { missing.insert("\(name): \(word)") }
        } else if let properties = node["properties"] as? [String: Node], mirror.displayStyle == .struct {
            for case (let label?, let child) in mirror.children where !Self.exceptions.contains("\(name).\(label)") {
                // `parsedText` is stored as `text`.
                let key = label.hasPrefix("parsed") ? label.dropFirst("parsed".count).lowercased() : label
                guard let property = properties[key] else {
                    missing.insert("\(name).\(label)")
                    continue
                }
                compare(child, with: property, named: "\(name).\(label)")
            }
        }
    }

    private static func words<Cases: CaseIterable>(of type: Cases.Type) -> [String] {
        type.allCases.compactMap { ($0 as? any RawRepresentable)?.rawValue as? String }
    }
}
