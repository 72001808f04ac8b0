import Ranks
import Records

/// An outside system whose servers and load can be on several ranks.
package protocol SpreadSystem {
    /// Why a trial's servers can't be started on ranks; nil if they can.
    ///
    /// - Parameter isOpen: whether they may listen without authentication.
    func objection(toRanksOf plan: PlannedTrial, isOpen: Bool) -> String?
    /// Creates the service that runs a member on this rank.
    func makeMember(
        _ member: Int, _ request: DeploymentRequest, at host: String, tell: @escaping RankExchange.News
    ) throws -> any RankService
    /// Reaches servers that rank 0 has prepared, for this rank's drivers.
    ///
    /// - Parameter invitation: what ``DeploymentAbilities/invitation`` has given.
    func join(_ request: DeploymentRequest, invitation: String) throws -> any Deployment
}

/// The ranks on which a trial's members are to run.
package protocol MemberRanks: Sendable {
    /// The address at which each member is to listen.
    var hosts: [String] { get }
    /// Whether the user wants members that let anyone in.
    var areOpen: Bool { get }
    /// Whether the members must ask for authentication, even if it costs throughput.
    var areGuarded: Bool { get }

    /// `rank 2 (host)`.
    func name(ofMember member: Int) -> String
    /// Opens the service of ``SpreadSystem/makeMember(_:_:at:tell:)`` on a member's rank.
    func open(_ member: Int, onNews: @escaping RankExchange.News) throws(RankError) -> RemoteService
}
