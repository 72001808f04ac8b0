/// An automaton that says which dependencies may follow each other on a path.
struct PathRule {
    /// For each state, the next state after ww, wr, rw and real time; negative if that dependency may not follow.
    private let table: [Int8]

    private init(_ rows: [Int8]...) { table = rows.flatMap { $0 } }

    var states: Int { table.count / 4 }

    @inline(__always)
    func state(after state: Int, _ dependency: DependencyGraph.Dependency) -> Int? {
        if dependency == .onward { return state }
        let next = table[4 * state + Int(dependency.rawValue)]
        return next < 0 ? nil : Int(next)
    }

    /// The rule whose cycles a level forbids. Snapshot isolation allows just the cycles in which one rw follows another
    /// (Cerone & Gotsman, "Analysing Snapshot Isolation", PODC 2016).
    ///
    /// - Parameter withOrder: whether the order of real time or of processes counts like ww.
    static func forbidden(at level: IsolationLevel, withOrder: Bool = false) -> PathRule {
        let order: Int8 = withOrder ? 0 : -1
        return switch level {
        case .readCommitted: PathRule([0, 0, -1, order])
        case .snapshotIsolation: PathRule([0, 0, 1, order], [0, 0, -1, order])
        case .serializable: PathRule([0, 0, 0, order])
        case .strictSerializable: PathRule([0, 0, 0, 0])
        }
    }

    /// The rule whose paths from the first state to the last are the cycles of an anomaly; nil if it is no cycle.
    static func spelling(_ anomaly: Anomaly) -> PathRule? {
        switch anomaly {
        case .writeCycle: PathRule([0, -1, -1, -1])
        case .circularFlow: PathRule([-1, 1, -1, -1], [1, 1, -1, -1])
        case .single: PathRule([-1, -1, 1, -1], [1, 1, -1, -1])
        case .nonadjacent: PathRule([-1, -1, 1, -1], [2, 2, -1, -1], [2, 2, 3, -1], [4, 4, -1, -1], [4, 4, 3, -1])
        case .writeSkew: PathRule([-1, -1, 1, -1], [-1, -1, 2, -1], [2, 2, 2, -1])
        case .realTime: PathRule([-1, -1, -1, 1], [1, 1, 1, 1])
        default: nil
        }
    }
}
