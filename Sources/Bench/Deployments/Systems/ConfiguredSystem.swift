import ProtocolKit
import Records

/// An outside system with a user's choice of options, as plans and trials see it. Its driver is in its ``LoadEntry``.
///
/// ``OutsideSystem`` explains the requirements that it has too.
package protocol ConfiguredSystem: Sendable {
    var judging: Judging { get }
    var usualMembers: Int { get }
    var startNote: String? { get }
    /// The writes that a loss of power should test besides those of the default mix; nil for none.
    var extraWrites: [ExtraWrite]? { get }
    /// Whether each node has a host of its own.
    var hasHosts: Bool { get }
    /// The time that the user allows for a node's start; nil if the user can't say.
    var startNanoseconds: UInt64? { get }

    func hasLeader(among members: Int) -> Bool
    func objection(to plan: PlannedTrial) -> String?
    func checkPrograms(for plan: PlannedTrial) throws
    func deploy(_ request: DeploymentRequest) throws -> any Deployment
    func connect(_ request: DeploymentRequest) throws -> any Deployment
}

extension ConfiguredSystem {
    package var extraWrites: [ExtraWrite]? { nil }
    package var hasHosts: Bool { false }
    package var startNanoseconds: UInt64? { nil }
}

/// A system that a user's package adds to the catalogue.
struct AddedSystem<System: OutsideSystem>: ConfiguredSystem {
    let system: System

    var judging: Judging { Judging(System.ProvidedService.Judge.self, system.promise) }
    var usualMembers: Int { system.usualMembers }
    var startNote: String? { system.startNote }

    func hasLeader(among members: Int) -> Bool { system.hasLeader(among: members) }
    func objection(to plan: PlannedTrial) -> String? { system.objection(to: plan) }
    func checkPrograms(for plan: PlannedTrial) throws { try system.checkPrograms(for: plan) }
    func deploy(_ request: DeploymentRequest) throws -> any Deployment { try system.deploy(request) }
    func connect(_ request: DeploymentRequest) throws -> any Deployment { try system.connect(request) }
}
