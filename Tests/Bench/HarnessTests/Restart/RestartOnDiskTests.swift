import ByteCoding
import KeyValue
import LoopbackRuntime
import Measurement
import ProtocolKit
import RESP
import Systems
import Testing
import Tier
import Workload

@testable import Harness

@Suite("A restart of all nodes with real logs", .takingTurns, .serialized)
struct RestartOnDiskTests {
    @Test("all state on disk survives a restart", .slow, arguments: Tier.sample(5, of: RestartTests.subjects))
    func keepsState(subject: RestartTests.Subject) async throws {
        let findings = try await onThread {
            let folder = ScratchFolder()
            var run = DiskRun(subject: subject, variant: try Variant(parsing: subject.variant), folder: folder.path)
            ClusterFamilies.register(in: &run)
            return run.findings
        }
        #expect(findings == [], "\(findings?.prefix(3).joined(separator: "\n") ?? "no such system")")
    }
}

private struct DiskRun: SystemRegistry {
    let subject: RestartTests.Subject
    let variant: Variant
    let folder: String
    /// The errors found; nil if nothing was run.
    var findings: [String]?

    mutating func add<System: ClusterSystem>(_ system: System.Type) {
        guard System.descriptor.name == variant.system else { return }
        var options = variant.options
        // On a busy machine the largest value takes longer than the usual election timeout, and no leader would last.
        if System.descriptor.options.contains(where: { $0.name == "election-ms" }) {
            options.values.append(("election-ms", "1500"))
        }
        // A sloppy quorum asks stand-ins when replicas are slow. They answer null for a key that is safe on disk.
        if System.descriptor.options.contains(where: { $0.name == "hints" }) {
            options.values.append(("hints", "off"))
        }
        // A quorum's requests are repeated after a part of its timeout. If the largest value takes longer than that,
        // its copies pile up, and no attempt ever ends in time.
        if let usual = System.descriptor.options.first(where: { $0.name == "timeout-ms" }) {
            options.values.append((usual.name, usual.help.contains("quorum") ? "60000" : "1500"))
        }
        do {
            findings = try run(try System(options: options, mutation: nil))
        } catch {
            findings = ["\(error)"]
        }
    }

    private func run<System: ClusterSystem>(_ system: System) throws -> [String] {
        let nodes = subject.nodes ?? System.descriptor.defaultNodes
        var configuration = NodeConfiguration(
            id: NodeID(0), members: (0..<UInt32(nodes)).map(NodeID.init), cluster: 5, durability: .buffered)
        configuration.segmentBytes = 1 << 20
        let cluster = try SharedCluster(system, configuration: configuration, dataFolder: folder)
        defer { cluster.stop() }
        _ = try cluster.waitUntilReady(timeoutNanoseconds: .seconds(60))
        let asker = Asker(addresses: cluster.addresses.map(\.client))
        var commands = RandomCommands(for: System.self, seed: 1, largest: 200_000)
        for words in commands.preparation { _ = try asker.ask(RawOperation(action: .command(words))) }
        if commands.language != .bank, commands.language != .locks {
            let largest = Bytes([UInt8](repeating: 0xFF, count: KeyValueLimits.valueBytes))
            _ = try asker.ask(RawOperation(action: .command(["SET", commands.keys[2], largest])))
        }
        for _ in 0..<300 { _ = try asker.ask(commands.next()) }
        var readings: [[(operation: RawOperation, answer: RESPValue?)]] = []
        for number in 1...3 {
            if number > 1 {
                for node in 0..<nodes { try cluster.kill(node) }
                for node in 0..<nodes { try cluster.restart(node) }
                _ = try cluster.waitUntilReady(timeoutNanoseconds: .seconds(60))
            }
            readings.append(try commands.reading(number).map { ($0, try asker.ask($0)) })
        }
        return commands.differences(readings)
    }
}

/// A client on a thread of its own. It follows redirects and waits for a leader.
private final class Asker {
    private let addresses: [SocketAddress]
    private var connections: [ControlConnection?]
    private var server = 0
    private var session = RawSession()

    init(addresses: [SocketAddress]) {
        self.addresses = addresses
        connections = addresses.map { _ in nil }
    }

    func ask(_ operation: RawOperation) throws -> RESPValue {
        guard let words = session.words(for: operation.action) else { return .null }
        let deadline = MonotonicClock.now() + .seconds(60)
        while true {
            do {
                let value = try answer(to: words, until: deadline)
                // After a restart, transactions keep their locks until their outcome is known.
                let isLocked = value == .simple("ABORTED lock-conflict") || operation.isToBeRepeated(after: value)
                if isLocked, MonotonicClock.now() < deadline {
                    Pause.milliseconds(10)
                    continue
                }
                guard case .error(let line) = value else {
                    if words == ["SESSION.OPEN"] { session.open(value) }
                    return value
                }
                switch Refusal(errorLine: line) {
                case .redirect(let leader): server = Int(leader.rawValue)
                case .noLeader, .overloaded: server = (server + 1) % addresses.count
                case .sessionExpired, .rejected: return value
                }
            } catch {
                // The node was restarted, or lost its leader on a busy machine. Executing a command twice is harmless:
                // only the readings afterwards are compared.
                connections[server] = nil
            }
            guard MonotonicClock.now() < deadline else { throw RuntimeError.noAnswer(call: "\(operation)") }
            Pause.milliseconds(5)
        }
    }

    private func answer(to words: [Bytes], until deadline: UInt64) throws -> RESPValue {
        let link = try connection()
        var writer = ByteWriter()
        writer.writeArrayHeader(words.count)
        for word in words { writer.writeBulk(word) }
        try link.send(&writer, until: deadline)
        return try link.receive(until: deadline)
    }

    private func connection() throws -> ControlConnection {
        if let connection = connections[server] { return connection }
        let connection = try ControlConnection(to: addresses[server], timeoutNanoseconds: .seconds(20))
        connections[server] = connection
        return connection
    }
}
