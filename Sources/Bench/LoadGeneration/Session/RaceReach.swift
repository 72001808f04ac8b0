/// Tells whether the races after the load have set a system's nodes against each other.
///
/// Clients leave a node that fails, so where they began shows nothing. This counts the nodes that answered.
struct RaceReach {
    private static let dueCrossings = 8

    /// All other kinds of operation count as writes.
    let readingKind: Int
    /// The load's answered writes, and how often another node answered than before.
    private var load = (answers: 0, changes: 0, node: -1)
    /// The node that answered at each place of the current wave.
    private var answers: [Int: Int] = [:]
    /// The races with two answers, and those of them that two nodes answered.
    private var races = 0
    private var crossings = 0
    /// The nodes that have carried out a write after the load.
    private(set) var writers: Set<Int> = []

    init(readingKind: Int) { self.readingKind = readingKind }

    mutating func noteWriteOfLoad(at node: Int) {
        load.answers += 1
        if node != load.node { load.changes += 1 }
        load.node = node
    }

    mutating func noteTry(at place: Int, node: Int, isCommitted: Bool) {
        answers[place] = node
        if isCommitted { writers.insert(node) }
    }

    mutating func endWave(races places: [Range<Int>]) {
        for race in places {
            let nodes = race.compactMap { answers[$0] }
            if nodes.count > 1 { races += 1 }
            if Set(nodes).count > 1 { crossings += 1 }
        }
        answers = [:]
    }

    /// Whether the load's writes changed nodes more often than elections explain.
    private var hadSeveralWriters: Bool { load.changes >= max(32, load.answers / 100) }

    /// Whether one of these nodes has become the writer in the place of another.
    func hasTakenOver(_ formerFollowers: Set<Int>) -> Bool {
        !writers.isDisjoint(with: formerFollowers) && load.changes > 1
    }

    /// Whether two nodes have raced, or the system has shown that only one writes a key at a time.
    ///
    /// - Parameters:
    ///   - followers: the nodes that have left a write to another after the load.
    ///   - formerFollowers: those that did so in the load.
    func isEnough(followers: Set<Int>, formerFollowers: Set<Int>) -> Bool {
        guard writers.count > 1 else {
            let others = followers.union(formerFollowers).subtracting(writers)
            return !hadSeveralWriters && (!others.isEmpty || hasTakenOver(formerFollowers))
        }
        // Each has keys of its own, or the leader has changed.
        if writers.isSubset(of: followers) { return true }
        return crossings >= min(Self.dueCrossings, races / 2 + 1)
    }
}
