import LoadGeneration
import Measurement
import Records

/// The trial and the place for which a deployment is created.
public struct DeploymentRequest: Sendable {
    /// The trial, with its number of nodes and its durability.
    public private(set) var plan: PlannedTrial
    /// A path for the members' files, which doesn't exist yet. It is removed after the trial.
    public let folder: String
    package let interruption: Interruption
    /// The secrets of the servers under `--connect`.
    package var passwords = ServerPasswords()
    /// Whether a load may harm the other users of running servers, such as by evicting their keys.
    package var allowsEviction = false
    /// The median time of a sync on this machine, in nanoseconds; 0 if it wasn't measured.
    package var syncNanoseconds: UInt64 = 0
    /// The command that starts the server of an external trial; nil if the server already runs.
    package var server: ServerCommand?
    /// Where members can stay for the trial's next block; nil if they must stop with this one.
    package var kept: KeptServers?
    /// The ranks on which the members are to run; nil for this process's host.
    package var memberRanks: (any MemberRanks)?

    package init(plan: PlannedTrial, folder: String, interruption: Interruption) {
        self.plan = plan
        self.folder = folder
        self.interruption = interruption
    }

    /// A request that only reaches the servers under `--connect`.
    package init(toReach plan: PlannedTrial, passwords: ServerPasswords, interruption: Interruption) {
        self.init(plan: plan, folder: "", interruption: interruption)
        self.passwords = passwords
    }

    /// Whether the user has asked to stop, so that waiting for members is to end.
    public var isCancelled: Bool { interruption.isRequested }

    /// The addresses under `--connect`, with their passwords.
    public func servers() throws -> [ServerURL] { try plan.connect.map(passwords.url) }

    /// The same request for servers that run at these addresses.
    package func connecting(to addresses: [String]) -> DeploymentRequest {
        var request = self
        request.plan.connect = addresses
        return request
    }

    /// Counts deletions, and tells the user of a long removal.
    package func makeRemovalProgress() -> RemovalProgress {
        RemovalProgress { [interruption] in interruption.report($0) }
    }
}
