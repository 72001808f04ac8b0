import Measurement
import ProtocolKit
import Simulation

extension ClusterEntry {
    /// The costs of operations in a simulation without faults, beside the specified ones.
    package func audit(
        _ variant: VariantOptions, _ nodes: [Int], _ allocatedBytes: AllocatedBytes?
    ) throws(OptionError) -> [CostAudit.Row] {
        try CostAudit.run(simulated, variant: variant, nodes: nodes, allocatedBytes: allocatedBytes)
    }

    /// Simulates a range of seeds under faults of every kind. No further seed starts once `isCancelled` returns true.
    package func simulate(
        _ variant: VariantOptions, _ nodes: Int, _ seeds: ClosedRange<UInt64>, _ operations: Int,
        _ isCancelled: @escaping @Sendable () -> Bool
    ) throws(OptionError) -> SimulationCampaign.Summary {
        var options = SimulationOptions.usual(for: simulated)
        options.choose(variant)
        options.nodes = nodes
        options.operations = operations
        return try SimulationCampaign.run(simulated, seeds: seeds, options: options, isCancelled: isCancelled)
    }
}
