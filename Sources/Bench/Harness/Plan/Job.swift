import InputFiles
import LoadGeneration
import LoopbackRuntime
import Measurement
import Records
import Workload

/// The processes of an MPI job, as plans and trials on rank 0 see them.
package protocol Job: Sendable {
    /// The number of ranks.
    var size: Int { get }
    /// Why the job can't go on; nil while it can.
    var trouble: String? { get }

    /// Gives each trial its ranks, and returns notes on trials that don't use them as usual.
    func place(_ trials: inout [PlannedTrial], catalogue: SystemCatalogue) throws(ScenarioError) -> [String]
    /// Measures the network and the disks that trials will use.
    func measureFloors(for trials: [PlannedTrial], _ interruption: Interruption) throws
    /// Puts a trial's ranks among its figures, and replaces rank 0's floor with that of the nodes' hosts.
    func describeHosts(in measured: inout Measurements)
    /// A rank's share of its machine's free memory at the job's start.
    func freeBytes(of rank: Int) -> UInt64?

    /// The ranks for the members of an outside system; nil if the trial has none.
    func memberRanks(of plan: PlannedTrial, floor: MachineFloor) -> (any MemberRanks)?
    /// Prepares ranks for the nodes of one of our algorithms.
    func nodes(_ launch: NodeLaunch, on ranks: RankPlacement) throws -> any RemoteNodes
    /// Opens the load on all ranks of a trial, in the order of `RankPlacement.inOrderOfParts`.
    ///
    /// - Parameter judges: how many of the first load ranks judge.
    func openLoad(
        _ plan: PlannedTrial, on deployment: any Deployment, _ environment: TrialEnvironment, judges: Int,
        trace: ArrivalTrace?, earlier: LoadFigures.Continuation, onPhase: @escaping @Sendable (Int, LoadPhase) -> Void
    ) throws -> [any LoadPart]
}

/// The nodes of one of our algorithms on ranks.
package protocol RemoteNodes: Sendable {
    func start() throws(RuntimeError) -> any RunningCluster
    /// Has the ranks remove the nodes' files.
    func close()
}
