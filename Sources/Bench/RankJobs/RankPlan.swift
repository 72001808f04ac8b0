import Harness
import InputFiles
import ProtocolKit
import Records

/// Decides which ranks host a plan's nodes, and which make its load.
struct RankPlan: Sendable {
    let size: Int
    var options = RankOptions()
    /// Whether the ranks reach each other on loopback.
    var isOnLoopback = true

    /// Gives each trial its ranks. All trials that start nodes get the same load ranks, so that they can be compared.
    ///
    /// - Returns: notes on trials that don't use the ranks as usual.
    func place(_ trials: inout [PlannedTrial], catalogue: SystemCatalogue) throws(ScenarioError) -> [String] {
        let systems = trials.map { try? catalogue.resolve($0) }
        let spread = trials.indices.filter { Self.canSpread(trials[$0], systems[$0]) }
        let largest = spread.map { trials[$0] }.filter(\.subject.startsNodes).max { $0.nodes < $1.nodes }
        let nodeRanks = try largest.map(nodeRanks(for:)) ?? []
        var notes = trials.indices.filter { !spread.contains($0) }.map {
            "\(trials[$0].variant)"
                + (trials[$0].subject.startsNodes && trials[$0].isolation == .shared ? " in one process" : "")
                + " runs on rank 0 alone"
        }
        for place in spread {
            let trial = trials[place]
            let hosts = trial.subject.startsNodes ? nodeRanks : []
            var load = options.loadRanks?.uniqued() ?? (0..<size).filter { !hosts.contains($0) }
            guard !load.isEmpty else {
                throw ScenarioError(
                    "all ranks host nodes; name those that make load with --load-ranks",
                    at: .commandLine("--node-ranks"))
            }
            if trial.isJudged,
                systems[place]?.entry.client?.canPack == false || !TrialSetting.threads.matters(to: trial),
                load.count > 1
            {
                load = [load[0]]
                notes.append("the history of \(trial.variant) can't be joined, so only rank \(load[0]) makes its load")
            }
            let nodes = hosts.isEmpty ? [] : (0..<trial.nodes).map { hosts[$0 % hosts.count] }
            trials[place].setRanks(RankPlacement(nodes: nodes, load: load))
            if !nodes.isEmpty,
                let objection = (systems[place]?.outside as? any SpreadSystem)?.objection(
                    toRanksOf: trial, isOpen: isOnLoopback || options.opensServers)
            {
                throw ScenarioError("\(trial.variant): \(objection)", at: .commandLine("under MPI"))
            }
        }
        return notes
    }

    private static func canSpread(_ trial: PlannedTrial, _ system: ResolvedSystem?) -> Bool {
        // Other ranks can't resolve a system file.
        guard trial.systemFile == nil else { return false }
        guard trial.subject.startsNodes else { return trial.subject.sharesServers }
        return trial.isolation == .processes && (system?.entry.cluster != nil || system?.outside is any SpreadSystem)
    }

    private func nodeRanks(for trial: PlannedTrial) throws(ScenarioError) -> [Int] {
        if let chosen = options.nodeRanks { return chosen }
        let free = options.loadRanks.map { load in (0..<size).filter { !load.contains($0) } } ?? Array(1..<size)
        guard free.count >= trial.nodes else {
            let needed = trial.nodes + size - free.count
            throw ScenarioError(
                "\(trial.variant) with \(trial.nodes) \(trial.nodes == 1 ? "node" : "nodes") needs \(needed) ranks, one for each node and "
                    + "\(needed - trial.nodes) for the load, and \(size) were started; start more, or let nodes share ranks with "
                    + "--node-ranks", at: .commandLine("under MPI"))
        }
        return Array(free.suffix(trial.nodes))
    }
}
