import ProtocolKit

/// A ``ServiceSession`` without its types, for the rare calls of a ``LoadSession``.
protocol AnyServiceSession: AnyObject {
    var history: TrialHistory { get }
    /// All kinds of operation, and those of them that only complete another.
    var kinds: (all: [String], followUps: [String]) { get }
    /// Prepares the operations of a script and returns their number.
    func prepare(_ part: ScriptRunner.Part) -> Int
    /// By how many nodes the operations of a script are moved on; nil unless each node is read.
    var replicaPass: Int? { get set }
    /// Whether the epilogue consists of reads of keys.
    var readsKeys: Bool { get }
    var doubtingJudge: (any DoubtingJudge)? { get }
    var latestTries: WaveOfTries { get }
    /// Whether the final reads cover all that a ``Blackout`` may write.
    var readsWritesOfBlackout: Bool { get }
    /// Whether the users' own writes are ``WitnessedOperation``s.
    var hasWitnesses: Bool { get }
    /// Sends operations of the service that go only into the history, by clients that aren't busy if possible.
    func sendBesideLoad(_ operations: [Any], avoiding busy: Set<Int>)
    /// Nil unless this generator sends second tries to several nodes.
    var raceReach: RaceReach? { get }
    /// Sends the second tries through the session's ``RivalClients``.
    func adoptRivals(of session: LoadSession)
    func noteObstacleToTries(_ reason: String?)
    func sendScripted(_ place: Int, _ id: OperationID, at now: UInt64)
    /// Nil unless this generator puts a lock service's promise at stake in faults.
    func makeLockVisits() -> Visits?
    func expectPowerLoss()
    /// See ``SideRequests/touchWritesInDoubt()``.
    func touchWritesInDoubt()
    func forgetWritesInDoubt()
    /// See ``SideRequests/makeVisitsToLatestWrites()``.
    func makeVisitsToLatestWrites() -> Visits?
    /// See ``SideRequests/makeRecoveryVisits(isWide:)``.
    func makeRecoveryVisits(isWide: Bool) -> [Visits]
    /// Ends a user's attempt in flight, if there is one, as that of a client that was killed.
    func abandonAttempt(of user: Int, at now: UInt64, in session: LoadSession)
    /// The same for a client's requests beside the load.
    func abandonSideRequests(ofClient client: Int, at now: UInt64, in session: LoadSession)
    /// Reports the operations still in flight to the judge.
    func giveUpOperations(at now: UInt64, in session: LoadSession)
    /// Hands the operations that have ended to a judge that generators share.
    func flushHistory()
    /// Prepares the cleanup of running servers: the number of deletions, and shell commands that print them.
    func prepareRemoval(ofOwnWrites: Bool) -> (count: Int, shellCommands: [String])
    /// Whether the users know all keys that they may have written.
    var knowsWrites: Bool { get }
    func sendRemoval(_ place: Int, client: Int, _ id: OperationID, at now: UInt64)
}

/// The calls that are made for each operation. They are closures, formed where the service's types are known: a generic
/// class's method that is called through a protocol is never specialised, and takes five times as long.
struct ServiceCalls {
    let send: (LoadMachine.Attempt, _ now: UInt64, LoadSession) -> Void
    let drawKind: () -> Int
}
