import InputFiles
import LoadGeneration
import Measurement
import ProtocolKit
import Records

/// The surroundings of a trial: everything that it needs beyond its plan.
package struct TrialEnvironment: Sendable {
    package var host: HostFacts
    /// This machine's lower bounds for the basic steps of algorithms.
    package var floor: MachineFloor
    package var allocations: AllocationCounter
    /// A folder for logs, on the file system that the floor was measured on; a trial removes what it makes there.
    package var dataFolder: String
    /// The path of this program, for nodes in processes of their own.
    package var executable: String
    package var passwords = ServerPasswords()
    /// Whether a load may make running servers evict their users' keys.
    package var allowsEviction = false
    /// Publishes the progress of the running trial.
    package var live: LiveTrial?
    /// Extra arguments for node processes, such as a planted slowdown.
    package var nodeArguments: [String] = []
    /// Whether our nodes always print into files, and not to this process's standard error.
    package var hidesNodeOutput = false
    /// Whether the trials are the rounds of a search, which needs many of them.
    package var isSearch = false
    /// Whether an earlier trial has found that the system's library survives kills and pauses within its requests.
    package var hasTestedLibrary = false
    /// The command that starts the server of an external trial; nil if the server already runs.
    package var server: ServerCommand?
    /// Where the history is to be written; nil if it isn't.
    var histories: HistoryExport?
    /// Where the evidence of a defect waits; nil if none is kept.
    package var evidence: EvidenceShelf?
    /// The servers of a trial's earlier blocks; nil if it has one block.
    var kept: KeptServers?
    package var interruption: Interruption
    /// The job whose ranks take part; nil without MPI.
    var job: (any Job)?
    /// Shows the user a warning that belongs to no record.
    package var note: @Sendable (String) -> Void = { _ in }
    /// Whether an earlier block of the trial has measured what needs measuring only once.
    var isLaterBlock = false
    /// The number of history records after which the load pauses so that the judge can settle.
    var pieceRecords = HistoryBound.usualPiece
    /// The maximum number of history records in memory; nil for as many as fit.
    var mostRecords: Int?

    package init(
        host: HostFacts, floor: MachineFloor, allocations: AllocationCounter, dataFolder: String, executable: String,
        interruption: Interruption
    ) {
        self.host = host
        self.floor = floor
        self.allocations = allocations
        self.dataFolder = dataFolder
        self.executable = executable
        self.interruption = interruption
    }

    /// The surroundings of work on running servers that needs neither this machine's floor nor a folder.
    package init(ofRunningServers passwords: ServerPasswords, interruption: Interruption) throws {
        let unmeasured = MachineFloor.Cost(medianNanoseconds: 0, p99Nanoseconds: 0, samples: 0)
        let floor = MachineFloor(
            loopbackRoundTrip: unmeasured, sync: unmeasured, syncAmongThree: unmeasured, clockRead: unmeasured,
            timerLateness: unmeasured, threadHandOver: unmeasured)
        // Nothing can be made or removed below a device.
        self.init(
            host: try HostFacts.current(folder: "/"), floor: floor, allocations: .unavailable, dataFolder: "/dev/null",
            executable: "", interruption: interruption)
        self.passwords = passwords
    }

    /// The request for a trial's servers.
    func request(for plan: PlannedTrial, in folder: String) -> DeploymentRequest {
        var request = DeploymentRequest(plan: plan, folder: folder, interruption: interruption)
        request.passwords = passwords
        request.allowsEviction = allowsEviction
        request.syncNanoseconds = UInt64(floor.sync.medianNanoseconds)
        request.server = server
        request.kept = plan.faults.isEmpty ? kept : nil
        request.memberRanks = job?.memberRanks(of: plan, floor: floor)
        return request
    }

    /// The facts that are known about a block that begins now.
    func measurements(of plan: PlannedTrial) -> Measurements {
        var measured = Measurements(plan: plan, programVersion: ProgramVersion.current, started: .now())
        measured.host = host
        measured.floor = floor
        job?.describeHosts(in: &measured)
        return measured
    }
}

/// Runs one trial on the calling thread, to its end or until interrupted. Nil if it was stopped before it had measured
/// anything.
package typealias TrialRun = @Sendable (VariantOptions, PlannedTrial, TrialEnvironment) throws -> Observations?
