import ProtocolKit
import Workload

extension ClusterEntry {
    /// Contradictions in the system's description with its default options.
    var flaws: [String] {
        var flaws: [String] = []
        func note(_ text: String) {
            if !flaws.contains(text) { flaws.append(text) }
        }
        do {
            for nodes in descriptor.nodeRange.prefix(9) where (try? checkNodes(VariantOptions(), nodes)) != nil {
                for flaw in try faultModel(VariantOptions(), nodes).flaws(nodes: nodes) { note(flaw) }
                for cost in try costs(VariantOptions(), nodes) where !service.kinds.contains(cost.kind) {
                    note("it states the cost of '\(cost.kind)', and it has no such operation")
                }
            }
            _ = try OperationMix(parsing: service.defaultMix, allowedKinds: service.kinds)
        } catch {
            note("\(error)")
        }
        return flaws
    }
}
