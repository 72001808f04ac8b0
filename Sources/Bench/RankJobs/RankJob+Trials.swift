import Harness
import InputFiles
import LoadGeneration
import Measurement
import Ranks
import Records
import Workload

extension RankJob: Job {
    package var size: Int { exchange.size }
    package var trouble: String? { exchange.trouble }

    package func place(_ trials: inout [PlannedTrial], catalogue: SystemCatalogue) throws(ScenarioError) -> [String] {
        try ranks.place(&trials, catalogue: catalogue)
    }

    package func memberRanks(of plan: PlannedTrial, floor: MachineFloor) -> (any MemberRanks)? {
        guard let ranks = plan.ranks?.nodes, !ranks.isEmpty else { return nil }
        return RankMembers(job: self, plan: plan, floor: floor, ranks: ranks)
    }

    package func nodes(_ launch: NodeLaunch, on ranks: RankPlacement) throws -> any RemoteNodes {
        try RankNodes(launch, on: ranks, in: self)
    }

    package func openLoad(
        _ plan: PlannedTrial, on deployment: any Deployment, _ environment: TrialEnvironment, judges: Int,
        trace: ArrivalTrace?, earlier: LoadFigures.Continuation, onPhase: @escaping @Sendable (Int, LoadPhase) -> Void
    ) throws -> [any LoadPart] {
        let setup = try RankLoad.Setup(plan, deployment, environment, judges: judges, earlier: earlier)
        return try RankLoad.open(setup, trace: trace, in: self, onPhase: onPhase)
    }
}
