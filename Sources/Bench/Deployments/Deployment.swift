import InputFiles
import LoadGeneration
import LoopbackRuntime
import ProtocolKit
import Records

/// The members of a system during one trial. It knows nothing of operations.
///
/// The members are ready when it has been created. Only ``addresses`` has no default.
public protocol Deployment: AnyObject, Sendable {
    /// Where the members take clients, in the order of their numbers.
    var addresses: [SocketAddress] { get }
    /// The data that its own driver needs besides the addresses, such as a login. The driver finds it in its settings.
    var access: (any Sendable)? { get }
    /// The member that led when all were ready.
    var firstLeader: NodeID { get }
    /// The member that leads now, as these running members see it; nil during an election.
    func leader(among members: [Int]) -> NodeID?
    /// Applies a fault to the members. The driver cuts the clients off.
    func apply(_ fault: Fault) throws
    /// Whether a member has died at the crash point of a fault; nil if that isn't known.
    func hasDiedAtPoint(_ member: Int) -> Bool?
    /// Withdraws a fault that waits for a crash point.
    func disarm(_ member: Int)
    /// The members that answer in time, each with the last index of the log that it has applied, if it has a log. This
    /// times restarts and catching up; nil if members can't be asked.
    func progress(of members: [Int], withinNanoseconds limit: UInt64) -> [(node: Int, applied: UInt64?)]?
    /// The resources that each member has used so far; nil for one that doesn't say.
    func usage() -> [MemberUsage?]
    /// The unplanned events of members. It is asked often, from any thread.
    func incidents() -> [NodeIncident]
    /// Throws if the trial can't go on.
    ///
    /// - Parameter failure: the reason why the load has given up, if it has. It is to be thrown, or explained.
    func check(after failure: (any Error)?) throws
    /// Whether ``removeData()`` removes the load's data. Otherwise the driver deletes key by key from running servers.
    var removesData: Bool { get }
    /// Removes the load's data, after the driver has stopped.
    ///
    /// - Returns: a warning about the data that is left; nil if nothing is left.
    func removeData() -> String?
    /// How a user can remove keys that the load had to leave; nil if nothing is to be said.
    ///
    /// - Parameters:
    ///   - listings: shell commands that print the deletions (`Removals.shellCommand`).
    ///   - errors: what the members have answered.
    func advice(onRemoving listings: [String], after errors: [String]) -> String?
    /// Adds to a judged record what only the deployment knows, such as warnings.
    func review(_ record: inout TrialRecord)
    /// Stops the members that it has started, and kills those that take longer than this.
    func stop(withinNanoseconds limit: UInt64)
    /// The further abilities of coordbench's own deployments.
    @_documentation(visibility: internal) var abilities: DeploymentAbilities { get }
}

extension Deployment {
    /// Nothing.
    public var access: (any Sendable)? { nil }
    /// False.
    public var removesData: Bool { false }
    /// Does nothing.
    public func removeData() -> String? { nil }
    /// Member 0.
    public var firstLeader: NodeID { NodeID(0) }
    /// The first leader, while it runs.
    public func leader(among members: [Int]) -> NodeID? {
        members.contains(Int(firstLeader.rawValue)) ? firstLeader : nil
    }
    /// Refuses the fault.
    public func apply(_ fault: Fault) throws {
        throw RuntimeError.unsupportedFault(fault: "\(fault)", reason: "these servers take no faults")
    }
    /// Nil.
    public func hasDiedAtPoint(_ member: Int) -> Bool? { nil }
    /// Does nothing.
    public func disarm(_ member: Int) {}
    /// Nil.
    public func progress(of members: [Int], withinNanoseconds limit: UInt64) -> [(node: Int, applied: UInt64?)]? { nil }
    /// No member says.
    public func usage() -> [MemberUsage?] { addresses.map { _ in nil } }
    /// None.
    public func incidents() -> [NodeIncident] { [] }
    /// Throws the failure.
    public func check(after failure: (any Error)?) throws { if let failure { throw failure } }
    /// A request to remove them.
    public func advice(onRemoving listings: [String], after errors: [String]) -> String? { "remove them by hand" }
    /// Adds nothing.
    public func review(_ record: inout TrialRecord) {}
    /// Does nothing.
    public func stop(withinNanoseconds limit: UInt64) {}
    /// None.
    @_documentation(visibility: internal) public var abilities: DeploymentAbilities { DeploymentAbilities() }
}

/// A server can't be started, reached or used.
public struct DeploymentError: Error, CustomStringConvertible {
    /// The cause, and what to do about it.
    public let description: String

    /// An error with this message. The passwords of the servers under `--connect` are masked in it.
    public init(_ description: String) { self.description = KnownSecrets.masked(description) }
}

/// Servers under `--connect` of which only the addresses are known.
final class AddressedServers: Deployment {
    let addresses: [SocketAddress]

    init(_ request: DeploymentRequest) throws {
        guard request.server == nil else {
            throw ScenarioError("a gate's command can start only a server of the Redis protocol", at: .builtIn)
        }
        addresses = try request.plan.connect.flatMap { try request.passwords.sockets(of: $0).prefix(1) }
    }
}
