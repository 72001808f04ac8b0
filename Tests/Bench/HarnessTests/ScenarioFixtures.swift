import Foundation
import Measurement
import ProtocolKit
import Synchronization

@testable import Deployments
@testable import Harness
@testable import InputFiles
@testable import LoadGeneration
@testable import Records

/// A catalogue of invented systems, one of each subject, so that plans are tested apart from the algorithms.
enum ScenarioFixtures {
    static let keyValue = ServiceFacts(
        name: "key-value", kinds: ["get", "put"], defaultMix: "get=50,put=50",
        profile: ServiceProfile(usualKinds: ["get", "put", "cas", "increment", "append"]))

    static let catalogue = SystemCatalogue([
        entry("raft", .consensus, nodes: 3, in: 1...9, keyValue, .cluster, options: ["batch"]),
        entry("unreplicated", .consensus, nodes: 1, in: 1...1, keyValue, .cluster),
        entry("mcs", .locks, nodes: 1, in: 1...1, .threadLock, .threads),
        entry("ring", .placement, nodes: 10, in: 1...1000, .placement, .function),
    ])

    private static func entry(
        _ name: String, _ family: SystemDescriptor.Family, nodes: Int, in range: ClosedRange<Int>,
        _ service: ServiceFacts, _ subject: PlannedTrial.Subject, options: [String] = []
    ) -> CatalogueEntry {
        let descriptor = SystemDescriptor(
            name: name, family: family, summary: "invented", source: "none",
            options: options.map { OptionSpecification($0, .integer(1...64), default: "8", help: "number") },
            defaultNodes: nodes, nodeRange: range)
        return CatalogueEntry(descriptor: descriptor, service: service, subject: subject)
    }

    static func plan(_ text: String) throws(ScenarioError) -> Plan {
        try Plan([try ScenarioFile.parse(text, path: "s.yaml")], catalogue: catalogue)
    }

    static func plan(of systems: String, _ settings: String) throws(ScenarioError) -> Plan {
        try plan("trials: [{systems: \(systems), \(settings)}]")
    }

    static func refusal(of systems: String, _ settings: String) -> String? {
        refusal("trials: [{systems: \(systems), \(settings)}]")
    }

    /// Why a file's text is refused, or nil.
    static func refusal(_ text: String) -> String? {
        do {
            _ = try plan(text)
            return nil
        } catch {
            return "\(error)"
        }
    }
}

/// Runs blocking work on a thread of its own: a wait on the shared pool would hold up other tests.
func onThread<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        Thread.detachNewThread { continuation.resume(with: Result { try body() }) }
    }
}

/// Runs trials on a thread of their own, with a data folder that is gone afterwards.
func inTrialEnvironment<Value: Sendable>(
    _ interruption: Interruption = Interruption(), _ body: @escaping @Sendable (TrialEnvironment) throws -> Value
) async throws -> Value {
    try await onThread {
        let folder = ScratchFolder()
        return try body(
            TrialEnvironment(
                host: try HostFacts.current(folder: folder.path),
                floor: try MachineFloor.measure(folder: folder.path, isUsed: false, Interruption()),
                allocations: .unavailable, dataFolder: folder.path, executable: "/none", interruption: interruption))
    }
}

/// A sum that closures on any thread may add to.
final class Counter: Sendable {
    private let sum = Atomic(0)
    var value: Int { sum.load(ordering: .acquiring) }
    func add(_ amount: Int) { sum.add(amount, ordering: .acquiringAndReleasing) }
}
