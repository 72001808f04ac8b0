import Records

/// Times how long restarted nodes take to answer, and to apply what the other nodes had applied at their restart.
struct CatchUps {
    private var watched: [(node: Int, record: Int, goal: UInt64?)] = []

    var nodes: [Int] { watched.map(\.node) }

    /// - Parameters:
    ///   - record: the position of the restart's record.
    ///   - goal: the highest index that another node has applied; nil if no other node has a log.
    mutating func watch(_ node: Int, record: Int, goal: UInt64?) {
        forget(node)
        watched.append((node, record, goal))
    }

    mutating func forget(_ node: Int) { watched.removeAll { $0.node == node } }

    /// Notes a node's answer.
    ///
    /// - Parameters:
    ///   - time: the time since the window's start.
    ///   - timesRestart: false in the simulator, where a start takes no time.
    mutating func note(
        _ node: Int, applied: UInt64?, at time: UInt64, timesRestart: Bool, in records: inout [FaultRecord]
    ) {
        guard let (_, place, goal) = watched.first(where: { $0.node == node }), place < records.count else { return }
        let elapsed = time - min(time, records[place].afterNanoseconds)
        if timesRestart, records[place].restartNanoseconds == nil { records[place].restartNanoseconds = elapsed }
        guard let applied, let goal else { return forget(node) }
        guard applied >= goal else { return }
        records[place].catchUpNanoseconds = elapsed
        forget(node)
    }
}
