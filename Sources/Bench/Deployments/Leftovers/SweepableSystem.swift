import Records

/// An outside system that can say what a load puts on running servers, and find it there later.
package protocol SweepableSystem: Sendable {
    /// The name of the system in the catalogue.
    var name: String { get }

    /// The data that a trial would put on the servers. No server is asked.
    func footprint(of plan: PlannedTrial) -> Footprint
    /// Reaches the servers under `--connect`, and changes nothing there.
    func sweeper(_ request: DeploymentRequest) throws -> any Sweeper
}

/// An outside system that reaches running servers through another's driver.
package protocol BorrowingSystem {
    var lender: (any SweepableSystem)? { get }
}

extension ConfiguredSystem {
    package var sweepable: (any SweepableSystem)? {
        self as? any SweepableSystem ?? (self as? any BorrowingSystem)?.lender
    }
}

/// The data that a trial puts on running servers, in words.
package struct Footprint: Sendable {
    package var creates: String
    package var connections: Int
    package var removal: String
    /// The data that can't be removed; nil if nothing stays.
    package var stays: String?

    package init(creates: String, connections: Int, removal: String, stays: String? = nil) {
        (self.creates, self.connections, self.removal, self.stays) = (creates, connections, removal, stays)
    }
}

/// A sign, read at one moment, that a trial still runs.
package enum SignOfLife: Sendable, Hashable {
    /// The value of the trial's heartbeat; nil if it has written none.
    case heartbeat(String?)
    /// The trial has connections.
    case connected

    /// The name after a trial's prefix whose value changes every second while the trial runs.
    package static let heartbeatName = "alive"
}

/// Finds and removes what trials have left on running servers.
package protocol Sweeper {
    /// Hands the survey all names that begin with its start.
    func search(_ survey: inout LeftoverSurvey) throws
    func signOfLife(of prefix: String) throws -> SignOfLife
    /// Why some servers were left out of the search or the removal; nil if none was.
    var omission: String? { get }
    /// Removes all that has a prefix which the survey has found.
    func remove(_ prefix: String) throws
}
