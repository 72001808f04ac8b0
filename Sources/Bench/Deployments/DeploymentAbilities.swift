import ProtocolKit
import Records

/// The parts of a ``Deployment`` that only coordbench's own have. Each is nil if the deployment lacks it.
@_documentation(visibility: internal)
public struct DeploymentAbilities {
    /// Emulates a trial's surroundings, and counts the elections under them. It is called before the first warm-up with
    /// each step up to the surroundings, and with nil once the load has ended.
    package let surround: ((Surroundings?) -> Void)?
    /// The snapshots that the members have stored since a time, as they listed them at the end of the window.
    package let snapshots: ((_ start: UInt64) -> [(span: Range<UInt64>, bytes: Int)])?
    /// Sends the clients to the members that hold the data now, since a deposed member may go on serving them. It is
    /// called between the load and the final reads.
    package let redirectClients: (() -> Void)?
    /// Returns the text with which another rank's drivers reach the same servers. It may hold secrets.
    package let invitation: (() -> String)?
    /// The servers as others use them too, if `coordbench clean` can search them.
    package let shared: (any SharedDeployment)?
    /// Asks running servers who leads, from any thread; empty during an election, or if they don't say.
    package var findLeaders: (@Sendable () -> [SeenLeader])?
    /// Gives a probe for each address, in their order, and then for the servers that those name.
    package var presenceProbes: (() -> [PresenceProbe])?
    /// Whether running servers replace a lost leader by themselves.
    package var electsLeader = true
    /// The addresses under `--connect` that get the load, if some are left out, as those are that were down.
    package var presentAddresses: [String]?
    /// Whether clients stay with a member that fails, because the promise holds only then.
    package var pinsClients = false
    /// Whether ``redirectClients`` waits until all replicas have the same data. Nothing may be written meanwhile.
    package var comparesData = false
    /// Stops or resumes the processes that hold abandoned locks, since a library may renew its locks while it runs.
    /// Throws if those processes have failed to start. Nil if the clients have no library.
    package var setHolders: ((HolderState) throws -> Void)?
    /// How many of them the latest ``HolderState`` has struck.
    package var struckHolders: (() -> Int)?
    /// The number of the election that the latest leader to be found has won; nil if the members don't say.
    package var term: (() -> UInt64?)?
    /// Whether a restarted member takes connections. Without it, a member does as soon as its restart is applied.
    package var takesConnections: ((_ member: Int) -> Bool)?
    /// Waits until restarted members have their data again, as far as that can be known.
    package var awaitReadiness: ((_ members: [NodeID]) -> Readiness)?
    /// The folder that has each member's data under its number.
    package var dataFolder: String?
    /// The files of each member; empty unless the trial has started them on this host.
    package var memberFiles: [MemberFiles] = []
    /// Prepares members for a `power-off`: they run for a moment in which nothing becomes durable.
    package var withholdSyncs: ((_ members: [NodeID], PowerStakes) throws -> Void)?
    /// The role of a loss of power of all members that could test what the earlier ones have left open; nil if none can.
    package var nextLoss: (() -> LossRole?)?
    /// Holds one of the members between two steps of its work, for its kill. Nil if their calls can't be seen.
    package var aimCrash: ((_ members: [NodeID], _ inRecovery: Bool) -> CrashTarget)?
    /// The same for the work that some requests cause after a recovery. The closure sends those.
    package var aimCrashAtLazyWork: ((_ members: [NodeID], _ touch: () -> Void) -> CrashTarget)?
    /// Waits until a member that takes over from a killed one is held in that way, or service is back.
    package var awaitTakeover: ((_ isServing: () -> Bool) -> NodeID?)?
    /// Says why such a hold can't meet some steps; nil if no such step was seen.
    package var stepsOutOfReach: (() -> String?)?
    /// Whether usual requests were seen to change files in several steps, so that a crash can leave one half done.
    package var hasRequestsInParts: (() -> Bool)?
    /// Is called just before a user's command starts.
    package var expectCommand: (() -> Void)?
    /// The words that run a command where it reaches the members, if they have a network of their own.
    package var clientHost: ((_ command: String) -> [String])?

    package init(
        surround: ((Surroundings?) -> Void)? = nil, snapshots: ((UInt64) -> [(span: Range<UInt64>, bytes: Int)])? = nil,
        redirectClients: (() -> Void)? = nil, invitation: (() -> String)? = nil, shared: (any SharedDeployment)? = nil
    ) {
        (self.surround, self.snapshots, self.redirectClients) = (surround, snapshots, redirectClients)
        (self.invitation, self.shared) = (invitation, shared)
    }
}
