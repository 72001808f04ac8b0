import ProtocolKit

/// Two logs that hold an entry of the same index and tag are identical up to there (figure 3 of the Raft paper).
///
/// By induction, it is enough that entries with the same index and tag have the same content and preceding tag in all
/// logs of the run. Each entry is therefore checked once, when it enters a log.
public struct LogMatching<Node: ProtocolNode, Machine: StateMachine>: Invariant {
    private struct Seen {
        let previousTag: UInt64
        let record: LogRecord
    }

    /// How far a node's log has been checked.
    private struct Watch {
        var last = LogIndex.zero
        var truncations = UInt64(0)
        var incarnation = UInt64(0)
    }

    private let replica: StoredField<Node, Replica<Machine, EntryLog>>
    /// The entries seen at each index, starting at 1; usually one per index.
    private var seen: [[Seen]] = []
    private var watched: [Watch] = []

    /// Creates the invariant from the key path to a node's replica.
    public init(_ replica: KeyPath<Node, Replica<Machine, EntryLog>>) {
        self.replica = StoredField(replica)
    }

    /// The property's name in the paper.
    public var name: String { "log-matching" }

    /// Checks the changed node's new entries, or its whole log after a truncation or restart.
    public mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        while watched.count < nodes.count { watched.append(Watch()) }
        let last = nodes[changed, replica].log.lastIndex
        let truncations = nodes[changed, replica].log.truncations
        let watch = watched[changed]
        let isAnother = watch.incarnation != nodes.incarnation(changed) || watch.truncations != truncations
        guard isAnother || last > watch.last else { return nil }
        watched[changed] = Watch(last: last, truncations: truncations, incarnation: nodes.incarnation(changed))
        let base = nodes[changed, replica].log.baseIndex
        var index = (isAnother ? base : max(watch.last, base)).next
        while index <= last {
            if let wrong = look(nodes, changed, at: index) { return wrong }
            index = index.next
        }
        return nil
    }

    private mutating func look(_ nodes: NodeStates<Node>, _ node: Int, at index: LogIndex) -> String? {
        let record = nodes[node, replica].log[index]
        guard let previous = nodes[node, replica].log.tag(at: index.previous) else { return nil }
        while seen.count <= Int(index.rawValue) { seen.append([]) }
        let place = Int(index.rawValue)
        for number in seen[place].indices where seen[place][number].record.tag == record.tag {
            if seen[place][number].record != record { return "entry \(index) of term \(record.tag) has two contents" }
            guard case let other = seen[place][number].previousTag, other != previous else { return nil }
            return "entry \(index) of term \(record.tag) follows both terms \(other) and \(previous)"
        }
        seen[place].append(Seen(previousTag: previous, record: record))
        return nil
    }
}
