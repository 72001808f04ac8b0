import ByteCoding
import Consensus
import ProtocolKit
import RESP
import Synchronization
import Testing
import Tier

@testable import LoopbackRuntime

/// A node must stop when its disk fails: no retry can bring back the data that a failed sync has lost (Rebello and
/// others, "Can Applications Recover from fsync Failures?", ATC 2020).
@Suite("A disk that fails", .takingTurns, .timeLimit(.minutes(20)))
struct FailingDiskTests {
    /// A number padded to the length of several sectors.
    private func text(_ number: Int64) -> String {
        let digits = "\(number)"
        return String(repeating: "0", count: 3000 - digits.count) + digits
    }

    /// Counts up until the node is gone, then starts it on a sound disk.
    private func countedUp(
        _ faults: LogFaults, _ durability: Durability
    ) async throws -> (acknowledged: Int64, found: RESPValue, reason: String) {
        let folder = TemporaryFolder()
        let path = folder.path
        let result = try await onThread {
            let system = try UnreplicatedSystem(options: VariantOptions())
            func host(_ faults: LogFaults) throws -> NodeHost {
                var configuration = NodeConfiguration(
                    id: NodeID(0), members: [NodeID(0)], cluster: 1, durability: durability, dataFolder: path,
                    logFaults: faults)
                configuration.segmentBytes = 64 << 10
                return try NodeHost(system, configuration: configuration)
            }
            let reason = Mutex("")
            let failing = try host(faults)
            failing.onHalt = { text in reason.withLock { $0 = text } }
            failing.start(addresses: [failing.memberAddress])
            var acknowledged: Int64 = 0
            do {
                let connection = try ControlConnection(to: failing.memberAddress.client)
                while acknowledged < 1_000_000, try connection.ask(["SET", "n", text(acknowledged + 1)]) == .ok {
                    acknowledged += 1
                }
            } catch is RuntimeError {
                // It ended the connection, as it should.
            }
            let isHalted = try becomesTrue { reason.withLock { !$0.isEmpty } }
            #expect(isHalted)
            failing.stop()
            let sound = try host(LogFaults())
            sound.start(addresses: [sound.memberAddress])
            defer { sound.stop() }
            let found = try ControlConnection(to: sound.memberAddress.client).ask(["GET", "n"])
            return (acknowledged, found, reason.withLock { $0 })
        }
        withExtendedLifetime(folder) {}
        return result
    }

    @Test(
        "a disk failure halts the node without losing acknowledged writes",
        arguments: [
            (LogFaults(writesUntilFull: 20), Durability.synced, "No space"),
            (LogFaults(writesUntilFull: 20), .buffered, "No space"),
            (LogFaults(syncsUntilFailure: 20), .synced, "sync failed"),
        ])
    func halts(faults: LogFaults, durability: Durability, message: String) async throws {
        let (acknowledged, found, reason) = try await countedUp(faults, durability)
        #expect(reason.contains(message) && reason.contains("wal-"), "\(reason)")
        #expect(acknowledged > 0 && acknowledged < 1_000_000)
        // The last write was under way: it may be on disk, but it wasn't acknowledged.
        #expect(
            [acknowledged, acknowledged + 1].contains { found == .bulk(Bytes(text($0))) },
            "\(acknowledged) were acknowledged, \(found) is there")
    }

    @Test("a node halted by a disk failure can restart in the same process")
    func restarted() async throws {
        let folder = TemporaryFolder()
        var configuration = NodeConfiguration(
            id: NodeID(0), members: [NodeID(0)], cluster: 1, durability: .buffered,
            logFaults: LogFaults(writesUntilFull: 20))
        configuration.segmentBytes = 64 << 10
        let system = try UnreplicatedSystem(options: VariantOptions())
        let answer = try await onCluster(of: system, configuration, folder: folder.path) { cluster in
            let connection = try ControlConnection(to: cluster.addresses[0].client)
            while (try? connection.ask(["SET", "n", "1"])) == .ok {}
            #expect(try becomesTrue { !cluster.incidents().isEmpty })
            try cluster.restart(0)
            return try ControlConnection(to: cluster.addresses[0].client).ask(["GET", "n"])
        }
        withExtendedLifetime(folder) {}
        #expect(answer == .bulk("1"))
    }
}
