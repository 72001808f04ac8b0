/// Which transaction must come before which: Adya's direct serialization graph, with the order of real time.
///
/// The first nodes are the transactions. The others are junctions, which stand for many edges with few: all readers of
/// a version lead to one junction, and it leads to all later writers; instants form a chain.
struct DependencyGraph {
    enum Dependency: Int8 {
        case writeWrite, writeRead, readWrite, realTime
        /// Leaves a junction, and continues the dependency that entered it.
        case onward
    }

    struct Edge {
        var source: Int32
        var target: Int32
        /// The read that shows the dependency, or the later write of a ww.
        var step: Int32
        var dependency: Dependency
    }

    /// The step of an edge of real time.
    static let noStep: Int32 = -1

    let transactions: Int
    /// The edges by their sources.
    let edges: [Edge]
    private let starts: [Int32]

    var nodes: Int { starts.count - 1 }

    init(transactions: Int, nodes: Int, edges unsorted: [Edge]) {
        var starts = [Int32](repeating: 0, count: nodes + 1)
        for edge in unsorted { starts[Int(edge.source)] += 1 }
        for node in 0..<nodes { starts[node + 1] += starts[node] }
        edges = Array(unsafeUninitializedCapacity: unsorted.count) { sorted, count in
            for edge in unsorted.reversed() {
                starts[Int(edge.source)] -= 1
                sorted.initializeElement(at: Int(starts[Int(edge.source)]), to: edge)
            }
            count = unsorted.count
        }
        (self.transactions, self.starts) = (transactions, starts)
    }

    /// The places of a node's edges.
    @inline(__always)
    func edges(from node: Int) -> Range<Int> { Int(starts[node])..<Int(starts[node + 1]) }

    /// The graph with some of its edges.
    func keeping(_ isKept: (Edge) -> Bool) -> DependencyGraph {
        DependencyGraph(transactions: transactions, nodes: nodes, edges: edges.filter(isKept))
    }

    /// The part of the graph that lies on cycles, with new numbers, and the old number of each of its nodes.
    func cyclicPart() -> (graph: DependencyGraph, originals: [Int32]) {
        let components = Components(of: self, under: .forbidden(at: .strictSerializable))
        let originals = (0..<nodes).filter { components.component(of: $0) != nil }.map { Int32($0) }
        var numbers = [Int32](repeating: 0, count: originals.isEmpty ? 0 : nodes)
        for (number, node) in originals.enumerated() { numbers[Int(node)] = Int32(number) }
        var kept: [Edge] = []
        for node in originals.lazy.map(Int.init) {
            for var edge in edges[edges(from: node)]
            where components.component(of: Int(edge.target)) == components.component(of: node) {
                (edge.source, edge.target) = (numbers[node], numbers[Int(edge.target)])
                kept.append(edge)
            }
        }
        let count = originals.count { $0 < transactions }
        return (DependencyGraph(transactions: count, nodes: originals.count, edges: kept), originals)
    }
}
