import ProtocolKit

/// Two logs that hold an entry of the same index and tag are identical up to there (figure 3 of the Raft paper).
///
/// By induction, it is enough that entries with the same index and tag have the same content and preceding tag in all
/// logs of the run. Each entry is therefore checked once, when it enters a log.
public struct LogMatching<Node: ProtocolNode, Machine: StateMachine>: Invariant {
    private struct Seen {
        let previousTag: UInt64
        let tag: UInt64
        /// The entry that was seen at the same index before; -1 if there is none.
        let earlier: Int
    }

    /// How far a node's log has been checked.
    private struct Watch {
        var last = LogIndex.zero
        var truncations = UInt64(0)
        var incarnation = UInt64(0)
    }

    private let replica: StoredField<Node, Replica<Machine, EntryLog>>
    /// Each entry that was seen, with its record at the same place. There is usually one for an index.
    private var seen: [Seen] = []
    private var records: [LogRecord] = []
    /// The place in `seen` of the latest entry at each index; -1 if there is none.
    private var latest: [Int] = []
    private var watched: [Watch] = []

    /// Creates the invariant from the key path to a node's replica.
    public init(_ replica: KeyPath<Node, Replica<Machine, EntryLog>>) {
        self.replica = StoredField(replica)
    }

    /// The property's name in the paper.
    public var name: String { "log-matching" }

    /// Checks the changed node's new entries, or its whole log after a truncation or restart.
    @inline(__always)
    public mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if changed < watched.count, watched[changed].incarnation == nodes.incarnation(changed),
            watched[changed].truncations == nodes[changed, replica].log.truncations,
            nodes[changed, replica].log.lastIndex <= watched[changed].last
        {
            return nil
        }
        return checkNew(nodes, changed: changed)
    }

    @inline(never)
    private mutating func checkNew(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        while watched.count < nodes.count { watched.append(Watch()) }
        let last = nodes[changed, replica].log.lastIndex
        let truncations = nodes[changed, replica].log.truncations
        let watch = watched[changed]
        let isAnother = watch.incarnation != nodes.incarnation(changed) || watch.truncations != truncations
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
        guard let previous = nodes[node, replica].log.tag(at: index.previous),
            let tag = nodes[node, replica].log.tag(at: index)
        else { return nil }
        let place = Int(index.rawValue)
        while latest.count <= place { latest.append(-1) }
        var number = latest[place]
        while number >= 0, seen[number].tag != tag { number = seen[number].earlier }
        guard number >= 0 else {
            seen.append(Seen(previousTag: previous, tag: tag, earlier: latest[place]))
            records.append(nodes[node, replica].log[index])
            latest[place] = seen.count - 1
            return nil
        }
        guard records[number] == nodes[node, replica].log[index] else {
            return "entry \(index) of term \(tag) has two contents"
        }
        guard case let other = seen[number].previousTag, other != previous else { return nil }
        return "entry \(index) of term \(tag) follows both terms \(other) and \(previous)"
    }
}
