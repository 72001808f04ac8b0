import ProtocolKit

extension FaultModel {
    /// The failures that the algorithm tolerates, for display.
    func tolerated(nodes: Int) -> [String] {
        var failures: [String] = []
        if tolerated > 0 { failures.append("the loss of \(tolerated) of \(nodes) nodes") }
        for set in largerSets.map({ $0.sorted() }).sorted(by: { $0.lexicographicallyPrecedes($1) }) {
            failures.append("the loss of nodes \(set.map(String.init).joined(separator: ", "))")
        }
        if restarts { failures.append("nodes that crash and start again from their logs") }
        if replacesNodes { failures.append("nodes that start again without their disks") }
        if links == .lossy { failures.append("messages that are lost, duplicated or reordered") }
        if delays == .any { failures.append("delays of any length") }
        if clocks == .any { failures.append("wrong clocks") }
        if includesClients { failures.append("clients that crash or pause") }
        return failures
    }

    /// The assumptions of the algorithm, for display.
    var premises: [String] {
        var premises: [String] = []
        if !restarts, tolerated == 0 { premises.append("nodes never crash") }
        if links == .reliable { premises.append("links deliver every message once, in the order of sending") }
        if delays == .bounded { premises.append("a node that doesn't answer in time has crashed") }
        switch clocks {
        case .any: break
        case .steady: premises.append("clocks run at about the same rate")
        case .synchronised: premises.append("clocks show about the same time")
        }
        return premises
    }
}
