/// Transactions that must each come before the next, and the last before the first. Its edges skip junctions.
struct Cycle {
    var edges: [DependencyGraph.Edge]

    /// The anomaly that the dependencies amount to.
    var anomaly: Anomaly { edges.contains { $0.dependency == .realTime } ? .realTime : shape }

    /// The anomaly if real time counted like ww.
    var shape: Anomaly {
        let misses = edges.indices.filter { edges[$0].dependency == .readWrite }
        switch misses.count {
        case 0: return edges.contains { $0.dependency == .writeRead } ? .circularFlow : .writeCycle
        case 1: return .single
        default:
            return misses.contains { edges[($0 + 1) % edges.count].dependency == .readWrite }
                ? .writeSkew : .nonadjacent
        }
    }

    /// Splits a closed path into cycles that visit no transaction twice.
    ///
    /// If no rw follows another on the path, the same holds for at least one of the cycles.
    static func all(on path: [DependencyGraph.Edge]) -> [Cycle] {
        var (cycles, open, places) = ([Cycle](), [DependencyGraph.Edge](), [Int32: Int]())
        for edge in path {
            places[edge.source] = open.count
            open.append(edge)
            guard let start = places[edge.target] else { continue }
            cycles.append(Cycle(edges: Array(open[start...])))
            for closed in open[start...] { places[closed.source] = nil }
            open.removeSubrange(start...)
        }
        return cycles
    }
}
