import ByteCoding
import ProtocolKit
import Simulation
import Testing
import Workload

@testable import Consensus

/// A protocol and its inputs for the shared tests.
///
/// Add new protocols to ``all``.
struct Subject: Sendable, CustomTestStringConvertible {
    static let all = [
        UnreplicatedSubject.subject, RaftSubject.subject, PrimaryBackupSubject.subject, PaxosSubject.subject,
        MultiPaxosSubject.subject, ZabSubject.subject, RegisterSubjects.abd, RegisterSubjects.voting,
        DynamoSubject.subject,
    ]

    /// A variant on some numbers of nodes.
    struct Trial: Sendable, CustomTestStringConvertible {
        let subject: Subject
        let variant: String
        let nodes: [Int]
        var testDescription: String { "\(variant) on \(nodes) nodes" }
    }

    /// A planted fault, an ordeal that exposes it, and the properties that it may violate.
    struct Planted: Sendable, CustomTestStringConvertible {
        let fault: String
        let ordeal: Ordeal
        let properties: [String]
        var testDescription: String { "\(fault) in \(ordeal.testDescription)" }
    }

    let system: SimulatedSystem
    let operationKinds: [String]
    /// The default number of seeds per simulation.
    let seeds: UInt64
    /// Applies protocol-specific simulation options.
    let load: @Sendable (inout SimulationOptions) -> Void
    private let survivingVariants: [(String, [Int])]
    private let auditedVariants: [(String, [Int])]
    /// Checks the coding of messages of every kind.
    let checkMessages: @Sendable () throws -> Void
    let planted: [Planted]
    /// The planted faults that only a hand-written schedule exposes.
    let byHand: [String]

    /// - Parameters:
    ///   - survives: variants that must tolerate all faults.
    ///   - costs: variants whose operations must cost exactly what the system says.
    ///   - messages: some of every kind.
    init<System: ClusterSystem>(
        _ system: System.Type, seeds: UInt64 = 4,
        load: @escaping @Sendable (inout SimulationOptions) -> Void = { _ in }, survives: [(String, [Int])],
        costs: [(String, [Int])], messages: [System.Node.Message], planted: [Planted] = [], byHand: [String] = []
    ) where System.Node.Message: Equatable {
        self.system = SimulatedSystem(system)
        operationKinds = System.operationKinds
        self.seeds = seeds
        self.load = load
        survivingVariants = survives
        auditedVariants = costs
        checkMessages = { try expectCoding(of: messages) }
        self.planted = planted
        self.byHand = byHand
    }

    /// Builds the list from tuples of fault, ordeal and properties.
    static func planted<Fault: PlantedFault>(_ catches: [(Fault, Ordeal, [String])]) -> [Planted] {
        catches.map { Planted(fault: $0.0.name, ordeal: $0.1, properties: $0.2) }
    }

    var testDescription: String { system.descriptor.name }

    var survivors: [Trial] { survivingVariants.map { Trial(subject: self, variant: $0.0, nodes: $0.1) } }
    var audits: [Trial] { auditedVariants.map { Trial(subject: self, variant: $0.0, nodes: $0.1) } }

    /// Every ordeal once.
    var ordeals: [Ordeal] {
        var known: Set<String> = []
        return planted.map(\.ordeal).filter { known.insert($0.testDescription).inserted }
    }
}
