import ProtocolKit

/// The nodes that had to catch up after a fault, and those that stay down. Only the others can be compared at the end.
struct Recoveries {
    /// Each has missed writes that another node had.
    private var groups: [Set<Int>] = []
    private var down: Set<Int> = []

    /// - Parameters:
    ///   - seenCrashes: those that clients have seen, as after a user's command.
    ///   - unread: the nodes that answer nothing at the end.
    init(of strikes: [Strike], nodes: Int, seenCrashes: [FaultTimes.Crash], unread: Set<Int>) {
        let numbers = { (nodes: [NodeID]) in Set(nodes.map { Int($0.rawValue) }) }
        // The sides of the cuts that are in force.
        var sides: [Set<Int>] = []
        for fault in strikes.compactMap(\.fault) {
            if let node = fault.killedNode { down.formUnion(numbers([node])) }
            switch fault {
            case .restart(let node):
                groups.append(numbers([node]))
                down.subtract(numbers([node]))
            case .resume(let node): add([numbers([node])])
            case .partition(let side, _):
                add(sides)
                sides = side.isEmpty ? [] : [numbers(side), Set(0..<nodes).subtracting(numbers(side))]
            case .oneWay(_, let receivers): sides.append(numbers(receivers))
            case .heal:
                add(sides)
                sides = []
            default: break
            }
        }
        // A node has served between two crashes.
        for node in unread where seenCrashes.count(where: { $0.node == node }) > 1 {
            groups.append([node])
            down.insert(node)
        }
    }

    private mutating func add(_ sides: [Set<Int>]) {
        groups += sides.map { $0.subtracting(down) }.filter { !$0.isEmpty }
    }

    /// Names a node whose death hides whether it had caught up.
    var gap: String? {
        guard let node = groups.first(where: { $0.isSubset(of: down) })?.min() else { return nil }
        return "node \(node) was down at the end, so nothing shows that it had caught up after an earlier fault; "
            + "restart it"
    }
}
