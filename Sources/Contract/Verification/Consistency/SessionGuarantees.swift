/// Judges the four session guarantees of Terry et al. (PDIS 1994), key by key.
///
/// The guarantees refer to the store's order of a key's writes, which the history doesn't record. So a history passes
/// if there is *some* order of the writes in which every session moves only forwards: what it writes or sees is never
/// older than what it had written or seen. If the values identify which write was seen, each session gives edges
/// between versions (``SessionEdges``), and such an order exists exactly when no two versions lie in one strongly
/// connected component. Otherwise, or if a compare-and-set succeeded, a bounded search (``SequentialSearch``) decides
/// the equivalent question of whether the key's history is sequentially consistent.
///
/// Writes to *different* keys are unconstrained. Real time plays no part: a session may see another's write before that
/// one began, but not its own.
enum SessionGuarantees {
    /// The search decides so few operations sooner than the tests that might avoid it.
    private static let shortHistory = 32

    static func judge(
        _ group: KeyGroup, deadline: ContinuousClock.Instant, memoBytes: Int
    ) -> KeyJudgement {
        if case .violated(let reason, let window) = NoThinAir.judge(group, inRealTime: false) {
            return .violated(reason: reason, window: window)
        }
        let versions = KeyVersions(group)
        if let contradiction = contradiction(group, versions) { return contradiction }
        if versions.isComplete, !versions.hasNeighbours { return .holds }
        if group.count > shortHistory,
            SequentialConsistency.hasSimpleOrder([group], deadline: deadline, memoBytes: memoBytes)
        {
            return .holds
        }
        var search = SequentialSearch(SequentialHistory([group]), deadline: deadline, memoBytes: memoBytes)
        return search.judge()
    }

    /// A violation when the sessions' edges contradict each other.
    static func contradiction(_ group: KeyGroup, _ versions: KeyVersions) -> KeyJudgement? {
        if let window = ownWriteSeenTooEarly(group, versions) {
            return .violated(reason: "writes follow reads: a session saw its own write before it began", window: window)
        }
        let order = SessionEdges.order(group)
        guard cycle(group, versions, order, .all) != nil else { return nil }
        // Name the violation after the smallest set of guarantees that yields a cycle. These two order the writes.
        let writes: SessionGuarantee = [.monotonicWrites, .writesFollowReads]
        let suspects: [(SessionGuarantee, String)] = [
            (.monotonicWrites, "monotonic writes"), (writes, "writes follow reads"),
            (writes.union(.readYourWrites), "read your writes"), (writes.union(.monotonicReads), "monotonic reads"),
            (.all, "read your writes and monotonic reads together"),
        ]
        for (guarantees, name) in suspects {
            guard let cycle = cycle(group, versions, order, guarantees) else { continue }
            return .violated(
                reason: "\(name): the sessions contradict each other about the order of the key's values",
                window: cycle.map { group[$0] })
        }
        return nil
    }

    /// Finds an operation that saw a version which its own session wrote only later. Cycle detection misses this case
    /// because it involves a single version.
    private static func ownWriteSeenTooEarly(_ group: KeyGroup, _ versions: KeyVersions) -> [KeyValueOperation]? {
        for position in 0..<group.count where versions.seen[position] > 0 {
            let writer = Int(versions.writer[Int(versions.seen[position])])
            let (reader, write) = (group[position], group[writer])
            if writer == position || (reader.client == write.client && reader.precedes(write)) {
                return [write, reader]
            }
        }
        return nil
    }

    /// The positions of the operations on a cycle of versions, or `nil` when there is none.
    private static func cycle(
        _ group: KeyGroup, _ versions: KeyVersions, _ order: [Int32], _ guarantees: SessionGuarantee
    ) -> [Int]? {
        let edges = SessionEdges(group, versions, order: order, guarantees: guarantees)
        let graph = VersionGraph(nodeCount: edges.nodeCount, edges: edges.edges)
        let component = graph.components()
        var first = ContiguousArray<Int32>(repeating: -1, count: graph.nodeCount)
        for version in versions.writer.indices {
            let number = Int(component[version])
            if first[number] < 0 {
                first[number] = Int32(truncatingIfNeeded: version)
                continue
            }
            let inside = { (node: Int) in component[node] == component[version] }
            let start = Int(first[number])
            guard let there = graph.shortestPath(from: start, to: version, through: inside),
                let back = graph.shortestPath(from: version, to: start, through: inside)
            else { preconditionFailure("a component's members reach each other") }
            let operations = (there + back).flatMap { [$0.earlier, $0.later] }
            let writers = (there + back).compactMap { edge -> Int32? in
                Int(edge.from) < versions.writer.count ? versions.writer[Int(edge.from)] : nil
            }
            return (operations + writers).filter { $0 >= 0 }.map { Int($0) }
        }
        return nil
    }
}
