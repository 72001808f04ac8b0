/// Finds a short cycle of each anomaly.
///
/// Whether a level's forbidden cycles exist is decided exactly, in linear time, and then one is always found. The search
/// for further anomalies and for shorter cycles is bounded.
struct CycleSearch {
    private let graph: DependencyGraph
    private let originals: [Int32]
    /// The shortest cycle that was found of each anomaly.
    private(set) var cycles: [Anomaly: Cycle] = [:]
    /// The anomalies whose search was cut short without a cycle.
    private(set) var unsettled: Set<Anomaly> = []

    /// For each vertex, the search that has reached it last, and from where.
    private var marks: [(search: Int32, vertex: Int32, edge: Int32)] = []
    private var searches: Int32 = 0
    private var work = 0
    /// The level that must forbid a cycle's shape for the cycle to be kept.
    private let strongest: IsolationLevel

    private init(_ whole: DependencyGraph, keepingUpTo strongest: IsolationLevel) {
        (graph, originals) = whole.cyclicPart()
        self.strongest = strongest
    }

    /// A short cycle that a level forbids if the graph's order of transactions counts like ww; nil if there is none.
    static func shortest(in whole: DependencyGraph, forbiddenAt level: IsolationLevel) -> Cycle? {
        var search = CycleSearch(whole, keepingUpTo: level)
        let (graph, rule) = (search.graph, PathRule.forbidden(at: level, withOrder: true))
        let components = Components(of: graph, under: rule)
        let bounds = Components(of: graph, under: .forbidden(at: .strictSerializable))
        var best: Cycle?
        for start in 0..<graph.transactions {
            guard let state = components.cyclicState(of: start) else { continue }
            search.search(
                from: start, rule, states: (state, state), within: bounds, shorterThan: best?.edges.count ?? .max)
            best = Anomaly.allCases.compactMap { search.cycles[$0] }.min { $0.edges.count < $1.edges.count }
            if let best, best.edges.count == 2 || search.work > 2_000_000 + 4 * graph.edges.count { break }
        }
        return best
    }

    init(_ whole: DependencyGraph) {
        self.init(whole, keepingUpTo: .strictSerializable)
        guard graph.nodes > 0 else { return }
        let serial = Components(of: graph, under: .forbidden(at: .serializable))
        for level in IsolationLevel.allCases where (level == .strictSerializable) != serial.hasCycle {
            let rule = PathRule.forbidden(at: level)
            let components = level == .serializable ? serial : Components(of: graph, under: rule)
            let starts = (0..<graph.transactions).filter { components.cyclicState(of: $0) != nil }
            guard let first = starts.first, let state = components.cyclicState(of: first) else { continue }
            let bounds = level == .snapshotIsolation ? serial : components
            search(from: first, rule, states: (state, state), within: bounds, shorterThan: .max)
            for anomaly in Anomaly.allCases where anomaly.forbiddenFrom == level {
                shorten(anomaly, from: starts, within: bounds)
            }
        }
        unsettled.subtract(cycles.keys)
    }

    /// Looks from each start, for short cycles first, because those searches are cheap.
    private mutating func shorten(_ anomaly: Anomaly, from starts: [Int], within bounds: Components) {
        guard let rule = PathRule.spelling(anomaly) else { return }
        let (fewest, limit) = (anomaly == .nonadjacent ? 4 : 2, work + 2_000_000 + 4 * graph.edges.count)
        for most in [2, 3, 4, 8, graph.nodes] where most >= fewest {
            for start in starts {
                let best = cycles[anomaly]?.edges.count ?? .max
                guard best > fewest else { return }
                guard work < limit else {
                    unsettled.insert(anomaly)
                    return
                }
                search(
                    from: start, rule, states: (0, rule.states - 1), within: bounds, shorterThan: min(best, most + 1))
            }
            if cycles[anomaly]?.edges.count ?? .max <= most + 1 { return }
        }
    }

    /// Searches breadth first for a path from a transaction back to itself. Only transactions count for its length.
    private mutating func search(
        from start: Int, _ rule: PathRule, states: (first: Int, last: Int), within bounds: Components,
        shorterThan limit: Int
    ) {
        if marks.count < graph.nodes * rule.states {
            marks = Array(repeating: (0, 0, 0), count: graph.nodes * rule.states)
        }
        searches += 1
        let (origin, component) = (start * rule.states + states.first, bounds.component(of: start))
        marks[origin].search = searches
        var (layer, next, length) = ([origin], [Int](), 1)
        while !layer.isEmpty, length < limit {
            while let vertex = layer.popLast() {
                for place in graph.edges(from: vertex / rule.states) {
                    work += 1
                    let node = Int(graph.edges[place].target)
                    guard let state = rule.state(after: vertex % rule.states, graph.edges[place].dependency),
                        bounds.component(of: node) == component
                    else { continue }
                    if node == start, state == states.last { return keep(endingWith: place, at: vertex, origin) }
                    let target = node * rule.states + state
                    guard marks[target].search != searches else { continue }
                    marks[target] = (searches, Int32(vertex), Int32(place))
                    if node < graph.transactions { next.append(target) } else { layer.append(target) }
                }
            }
            swap(&layer, &next)
            length += 1
        }
    }

    private mutating func keep(endingWith last: Int, at end: Int, _ origin: Int) {
        var (places, vertex) = ([last], end)
        while vertex != origin {
            places.append(Int(marks[vertex].edge))
            vertex = Int(marks[vertex].vertex)
        }
        var path: [DependencyGraph.Edge] = []
        for var edge in places.reversed().map({ graph.edges[$0] }) {
            (edge.source, edge.target) = (originals[Int(edge.source)], originals[Int(edge.target)])
            if edge.dependency == .onward { path[path.count - 1].target = edge.target } else { path.append(edge) }
        }
        for cycle in Cycle.all(on: path) where cycle.edges.count < cycles[cycle.anomaly]?.edges.count ?? .max {
            if cycle.shape.forbiddenFrom <= strongest { cycles[cycle.anomaly] = cycle }
        }
    }
}
