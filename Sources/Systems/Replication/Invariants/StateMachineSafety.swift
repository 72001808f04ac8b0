import ProtocolKit

/// No two servers apply different commands at the same index (figure 3 of the Raft paper).
public struct StateMachineSafety<Node: ProtocolNode, Machine: StateMachine, Log: ReplicaLog>: Invariant {
    private let replica: StoredField<Node, Replica<Machine, Log>>
    /// The first entry that any node applied at each index, starting at 1.
    private var applied: [LogRecord] = []
    /// The last index checked for each node.
    private var looked: [LogIndex] = []
    private var incarnations: [UInt64] = []
    /// The state digest at each index at which a step ended. Low indices need no hash.
    private var lowDigests = GrowingArray(of: UInt64?.none)
    private var highDigests: [LogIndex: UInt64] = [:]

    /// Creates the invariant from the key path to a node's replica.
    public init(_ replica: KeyPath<Node, Replica<Machine, Log>>) {
        self.replica = StoredField(replica)
    }

    /// The property's name in the paper.
    public var name: String { "state-machine-safety" }

    /// Checks the entries that the changed node has newly applied.
    @inline(__always)
    public mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if changed < looked.count, incarnations[changed] == nodes.incarnation(changed),
            nodes[changed, replica].lastApplied == looked[changed]
        {
            return nil
        }
        return checkNew(nodes, changed: changed)
    }

    @inline(never)
    private mutating func checkNew(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        while looked.count < nodes.count {
            looked.append(.zero)
            incarnations.append(0)
        }
        if incarnations[changed] != nodes.incarnation(changed) {
            // A restarted node replays its log, from the start or from its snapshot.
            incarnations[changed] = nodes.incarnation(changed)
            looked[changed] = .zero
        }
        let lastApplied = nodes[changed, replica].lastApplied
        // Entries applied before commit, as on an asynchronous primary, may be rolled back.
        guard lastApplied != looked[changed], lastApplied <= nodes[changed, replica].commitIndex else { return nil }
        var index = max(looked[changed], nodes[changed, replica].log.baseIndex).next
        looked[changed] = lastApplied
        while index <= lastApplied {
            let position = Int(index.rawValue) - 1
            if position < applied.count {
                guard applied[position] == nodes[changed, replica].log[index] else {
                    return
                        "node \(nodes[changed, replica].id) applied a conflicting command at \(index)"
                }
            } else if position == applied.count {
                applied.append(nodes[changed, replica].log[index])
            }
            index = index.next
        }
        let digest = nodes[changed, replica].machine.digest
        if let other = exchange(digest, at: lastApplied), other != digest {
            return "node \(nodes[changed, replica].id) has a divergent state after \(lastApplied)"
        }
        return nil
    }

    /// Stores a digest, and returns the one that was there.
    private mutating func exchange(_ digest: UInt64, at index: LogIndex) -> UInt64? {
        guard index.rawValue < 1 << 16 else { return highDigests.updateValue(digest, forKey: index) }
        defer { lowDigests[Int(index.rawValue)] = digest }
        return lowDigests[Int(index.rawValue)]
    }
}
