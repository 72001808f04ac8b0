import Measurement

/// The contents of `run.json`: the command, the plan and the trials that ended.
package struct RunRecord: RecordFile {
    package static let currentSchema = "coordbench.run/1"

    package var schema = RunRecord.currentSchema
    package var programVersion: String
    /// The command line that reproduces the run.
    package var commandLine: [String]
    package var plannedTrials: Int
    package var host: HostFacts?
    package var floor: MachineFloor?
    package var started: WallTime
    /// The end time; nil while the run is in progress or if it crashed.
    package var ended: WallTime?
    package var isInterrupted = false
    /// The files of the trials that ended, relative to the folder, in order.
    package var trials: [String] = []
    /// The costs of operations of the measured systems in a simulation without faults, beside the papers'.
    package var audits: [CostAuditRecord] = []
    /// The results of the measured lock services in the known failure cases; nil if there were none.
    package var lockFailures: [LockFailureRecord]?

    package init(
        programVersion: String, commandLine: [String], plannedTrials: Int, host: HostFacts? = nil,
        floor: MachineFloor? = nil, started: WallTime
    ) {
        self.programVersion = programVersion
        self.commandLine = commandLine
        self.plannedTrials = plannedTrials
        self.host = host
        self.floor = floor
        self.started = started
    }

    package var isComplete: Bool { !isInterrupted && ended != nil && trials.count >= plannedTrials }
}
