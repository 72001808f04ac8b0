import Deployments
import LoadGeneration
import ProtocolKit
import Records

/// A product's servers when others use them too: how they are watched during a load, and searched afterwards.
protocol SharedServers: ServerGroup {
    /// The trial's prefix, as a survey finds it.
    var ownPrefix: String { get }
    /// Why the load must stop before it harms other users; nil if it may go on.
    func danger(_ control: Control) -> String?
    /// The members that take writes now. It takes at most about a second.
    func leaders(_ control: Control) -> [SeenLeader]
    /// See `DeploymentAbilities.electsLeader`.
    var electsLeader: Bool { get }
    /// Writes the trial's heartbeat.
    func beat(_ number: Int, _ control: Control) throws
    /// Deletes the heartbeat, unless ``ServerGroup/removeData(_:)`` does.
    func removeHeartbeat(_ control: Control) throws
    /// Removes what the load's clients have missed, after they have deleted key by key.
    func finishRemoval(_ control: Control) throws
    /// See ``SharedDeployment/mayFailOverUnfollowed``.
    var mayFailOverUnfollowed: Bool { get }

    /// Hands the survey all names that begin with its start. The servers haven't been prepared.
    func search(_ survey: inout LeftoverSurvey, _ control: Control) throws
    func signOfLife(of prefix: String, _ control: Control) throws -> SignOfLife
    /// Why some servers were left out of the search or the removal; nil if none was.
    var omission: String? { get }
    /// Removes all that has a prefix which a survey has found.
    func remove(_ prefix: String, _ control: Control) throws
}

extension SharedServers {
    func danger(_ control: Control) -> String? { nil }
    func removeHeartbeat(_ control: Control) throws {}
    func finishRemoval(_ control: Control) throws {}
    var mayFailOverUnfollowed: Bool { false }
    var electsLeader: Bool { true }
    var omission: String? { nil }
}

/// A trial's demands on running servers.
struct Demand {
    enum Service {
        case store, locks, watches, other
    }

    let service: Service
    /// The connections of all clients together.
    let connections: Int
    let plan: PlannedTrial

    /// The size of a value in words.
    var valueText: String { "up to \(Quantity.describe(bytes: Double(plan.valueBytes.upperBound))) each" }

    /// The most data that a load may put on servers which keep all data in memory, and don't say how much they have.
    private static let mostBytesInMemory = Double(256 << 20)

    /// Refuses a load that could exhaust the memory of such servers.
    func checkMemory() throws(TrialError) {
        guard plan.dataBytes > Self.mostBytesInMemory else { return }
        throw .wouldDisturb(
            address: plan.connect[0],
            reason: "it keeps all data in memory and doesn't say how much is free, so a load may store only "
                + "\(Quantity.describe(bytes: Self.mostBytesInMemory)), and this one may store "
                + "\(Quantity.describe(bytes: plan.dataBytes)); lower --key-count or --value-size")
    }

    /// Refuses a load that would leave other programs on this host too few connections to a server.
    ///
    /// - Parameters:
    ///   - limits: the connections that each server takes from one host; 0 for any number, and nil if it doesn't say.
    ///   - setting: the name of that limit, and its default.
    func checkConnections(
        to endpoints: [Endpoint], _ contact: Contact, limits: [Int?], setting: (name: String, usual: Int)
    ) throws(TrialError) {
        let share = contact == .all ? (connections + endpoints.count - 1) / endpoints.count : connections
        let open = OpenConnections()
        for (server, limit) in limits.enumerated() where limit != 0 {
            let (most, present) = (limit ?? setting.usual, open.count(to: endpoints[server].address))
            guard share > (most - present) / 4 * 3 else { continue }
            throw .wouldDisturb(
                address: plan.connect[server],
                reason: "it takes \(most) connections from one host (\(setting.name)"
                    + "\(limit == nil ? " by default; it doesn't show the setting" : "")), this host has \(present), "
                    + "and the load needs \(share) more; a quarter of the rest must stay free, so lower --clients")
        }
    }
}

/// Searches and cleans a product's running servers.
struct ProductSweeper<Servers: SharedServers>: Sweeper {
    let servers: Servers
    let control: Control

    var omission: String? { servers.omission }
    func search(_ survey: inout LeftoverSurvey) throws { try servers.search(&survey, control) }
    func signOfLife(of prefix: String) throws -> SignOfLife { try servers.signOfLife(of: prefix, control) }
    func remove(_ prefix: String) throws { try control.insisting { try servers.remove(prefix, control) } }
}
