import Locking
import ProtocolKit

/// The options of clients of Redis's locks.
struct RedlockRules: Sendable {
    /// How long a client waits for one of several servers, in nanoseconds; `.max` with a single server.
    let serverTimeout: UInt64
    let pause: RandomPause
    /// The maximum number of extensions per hold.
    let extensions: Int
    let fault: RedlockFault?

    /// - Parameter isAlone: whether the locks are on one server.
    init(_ options: inout OptionReader, isAlone: Bool) {
        pause = RandomPause(&options)
        extensions = options.integer(
            "extensions", 0...1_000, default: 0, "maximum number of times that a held lock is extended")
        guard !isAlone else {
            serverTimeout = .max
            fault = options.plantedFault(among: [.deleteUnchecked, .fullValidity])
            return
        }
        serverTimeout = options.timeout(
            "server-timeout", 1...60_000, default: 50, "how long in ms a client waits for one server")
        fault = options.plantedFault()
    }
}

/// Planted faults of the algorithm, for tests of the checkers.
enum RedlockFault: String, PlantedFault {
    case deleteUnchecked = "delete-unchecked: a key is deleted only while it holds the owner's value"
    case fullValidity = "full-validity: the time spent acquiring is subtracted from the lease"
    case halfQuorum = "half-quorum: a lock needs a majority of the servers, N/2 + 1"
    case noRelease = "no-release: after a failed attempt the keys are deleted on all servers"
}

// The rules that planted faults disable.
extension RedlockRules {
    var checksOwner: Bool { fault != .deleteUnchecked }
    var takesOffElapsed: Bool { fault != .fullValidity }
    var releasesAfterFailure: Bool { fault != .noRelease }

    /// The number of servers that must grant a lock.
    func quorum(of servers: Int) -> Int { fault == .halfQuorum ? servers / 2 : servers / 2 + 1 }

    /// The allowance for clock drift during a lease, in nanoseconds: 1 % plus 2 ms, as in the original implementations.
    static func drift(of lease: UInt64) -> UInt64 { lease / 100 + .milliseconds(2) }
}
