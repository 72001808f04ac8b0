extension FaultModel {
    /// Says how faults exceed this model, in a clause that names the first such fault; nil if they don't.
    ///
    /// Nodes that are merely down are no breach: too many of them stop the service, but break no promise.
    ///
    /// - Parameter usesDisk: whether another durability would give the nodes a log.
    package func breach(by faults: [Fault], durability: Durability, usesDisk: Bool = true) -> String? {
        var (down, emptied): (Set<Int>, Set<Int>) = ([], [])
        for fault in faults {
            if let assumption = assumption(brokenBy: fault) {
                return "it assumes that \(assumption), and '\(fault)' breaks that"
            }
            switch fault {
            case .kill(let node), .killAt(let node, _), .syncError(let node), .diskFull(let node):
                down.insert(Int(node.rawValue))
            case .wipe(let node):
                emptied.insert(Int(node.rawValue))
                guard replacesNodes, tolerates(lossOf: emptied) else {
                    return "it doesn't tolerate that 'wipe' erases the data of \(Self.names(emptied))"
                }
            case .restart(let node) where down.contains(Int(node.rawValue)):
                if durability == .memory, !replacesNodes || !tolerates(lossOf: down) {
                    let nodes = Self.names(replacesNodes ? down : [Int(node.rawValue)])
                    return usesDisk
                        ? "\(nodes) restarted without a log, because the durability is memory; use --durability synced"
                        : "\(nodes) restarted empty"
                }
                down.remove(Int(node.rawValue))
            default: break
            }
        }
        return nil
    }

    private static func names(_ nodes: Set<Int>) -> String {
        (nodes.count == 1 ? "node " : "nodes ") + nodes.sorted().map { "\($0)" }.joined(separator: ", ")
    }

    private func assumption(brokenBy fault: Fault) -> String? {
        switch fault {
        case .clockJump, .clockSkew, .client(_, .clockJump), .client(_, .clockSkew):
            clocks == .any ? nil : "clocks are \(clocks)"
        case .partition where links == .reliable, .oneWay where links == .reliable, .loss where links == .reliable:
            "no message is lost"
        case .pause, .partition, .oneWay, .delay, .clog, .slowDisk: delays == .any ? nil : "delays are bounded"
        case .restart where !restarts: "a node that has crashed stays down"
        default: nil
        }
    }
}
