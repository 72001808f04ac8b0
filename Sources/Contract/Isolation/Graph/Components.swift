/// The strongly connected components of a graph's paths under a rule (Tarjan 1972), without recursion.
///
/// A vertex is a node in a state of the rule.
struct Components {
    private let states: Int
    /// The component of each vertex; negative if the vertex lies on no cycle.
    private var numbers: [Int32]
    private(set) var hasCycle = false

    /// - Complexity: linear in the size of the graph.
    init(of graph: DependencyGraph, under rule: PathRule) {
        states = rule.states
        let vertices = graph.nodes * states
        numbers = Array(repeating: -1, count: vertices)
        // The order of discovery from 1, and the largest number for a vertex whose component is complete.
        var order = [Int32](repeating: 0, count: vertices)
        var open: [Int32] = []
        var path: [(vertex: Int32, edge: Int32, low: Int32)] = []
        var count: Int32 = 0
        func discover(_ vertex: Int) {
            count += 1
            order[vertex] = count
            open.append(Int32(vertex))
            path.append((Int32(vertex), Int32(graph.edges(from: vertex / rule.states).lowerBound), count))
        }
        // Edges mostly lead to later nodes, so starting from the last keeps the paths short.
        for root in (0..<vertices).reversed() where order[root] == 0 {
            discover(root)
            while let (vertex, place, low) = path.last {
                let (node, state) = Int(vertex).quotientAndRemainder(dividingBy: states)
                if place < graph.edges(from: node).upperBound {
                    path[path.count - 1].edge += 1
                    let edge = graph.edges[Int(place)]
                    guard let next = rule.state(after: state, edge.dependency) else { continue }
                    let target = Int(edge.target) * states + next
                    if order[target] == 0 {
                        discover(target)
                    } else {
                        path[path.count - 1].low = min(low, order[target])
                    }
                    continue
                }
                path.removeLast()
                guard low == order[Int(vertex)] else {
                    path[path.count - 1].low = min(low, path[path.count - 1].low)
                    continue
                }
                let isCyclic = open.last != vertex
                hasCycle = hasCycle || isCyclic
                while let member = open.popLast() {
                    order[Int(member)] = .max
                    if isCyclic { numbers[Int(member)] = vertex }
                    if member == vertex { break }
                }
            }
        }
    }

    /// Nil if the vertex lies on no cycle.
    @inline(__always)
    func component(of node: Int, state: Int = 0) -> Int32? {
        numbers[node * states + state] < 0 ? nil : numbers[node * states + state]
    }

    /// A state in which a node lies on a cycle.
    func cyclicState(of node: Int) -> Int? { (0..<states).first { component(of: node, state: $0) != nil } }
}
