extension FaultModel {
    /// Says how faults exceed this model, in a clause that names the first such fault; nil if they don't.
    ///
    /// Nodes that are merely down are no breach: too many of them stop the service, but break no promise.
    ///
    /// - Parameter usesDisk: whether another durability would give the nodes a log.
    package func breach(by faults: [Fault], durability: Durability, usesDisk: Bool = true) -> String? {
        // The nodes that are down, and those of them whose disks were erased.
        var (down, emptied): (Set<Int>, Set<Int>) = ([], [])
        for fault in faults {
            if let assumption = assumption(brokenBy: fault) {
                return "it assumes that \(assumption), and '\(fault)' breaks that"
            }
            switch fault {
            case .kill(let node), .killAt(let node, _), .syncError(let node), .diskFull(let node):
                down.insert(Int(node.rawValue))
            case .wipe(let node):
                down.insert(Int(node.rawValue))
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
                emptied.remove(Int(node.rawValue))
            default: break
            }
        }
        return nil
    }

    /// Says that more nodes have lost their data in turn than the system tolerates; nil if they haven't.
    ///
    /// This explains a standstill, and no wrong answer. A replacement counts towards no quorum until it has caught up,
    /// and in some systems never again.
    package func excessLosses(in faults: [Fault], durability: Durability) -> String? {
        var emptied: Set<Int> = []
        for fault in faults {
            switch fault {
            case .wipe(let node): emptied.insert(Int(node.rawValue))
            case .restart(let node) where durability == .memory: emptied.insert(Int(node.rawValue))
            default: break
            }
        }
        guard !tolerates(lossOf: emptied) else { return nil }
        return "\(Self.names(emptied)) came back empty, and it tolerates \(tolerated) until they have caught up"
            + (durability == .memory ? "; use --durability synced" : "")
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
