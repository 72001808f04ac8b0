import Foundation
import Harness
import LoadGeneration
import Measurement
import ProtocolKit
import Records
import Systems

/// The trial of `coordbench run SYSTEM --connect ...`, in this process.
struct ConnectedTrial {
    /// One for all trials, since measuring the machine's floor takes longer than a short trial.
    private static let environment = Result {
        // External servers need no data folder.
        let folder = NSTemporaryDirectory() + "coordbench-\(UUID().uuidString)"
        try AtomicFile.makeFolder(folder)
        defer { FileTree.remove(folder) }
        return TrialEnvironment(
            host: try HostFacts.current(folder: folder),
            floor: try MachineFloor.measure(folder: folder, isUsed: false, Interruption()),
            allocations: .unavailable, dataFolder: NSTemporaryDirectory(), executable: "/none",
            interruption: Interruption())
    }

    private let trial: PlannedTrial

    init(_ system: String, at addresses: [String], flags: [(field: TrialSetting, values: [String])]) throws {
        let scenario = try Scenario(
            flags: [(.systems, [system]), (.connect, [addresses.joined(separator: ",")])] + flags)
        let servers = try KnownServers(of: [scenario], passwords: ServerPasswords(), catalogue: .all)
        trial = try Plan([scenario], catalogue: .all, servers: servers).trials[0]
    }

    /// Runs the trial on the calling thread.
    func verdicts() throws -> [JudgedProperty] {
        try SystemCatalogue.all.perform(trial, in: try Self.environment.get())?.verdicts ?? []
    }
}
