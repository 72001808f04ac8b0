import ProtocolKit

/// Once all is quiet, every synced block has its number of intact replicas if nodes have room, these hold the same bytes, and no replica
/// is left of any other block.
struct Redundancy: RestingInvariant {
    typealias Node = FileNode

    let name = "redundancy"

    /// Between steps, blocks may lack replicas.
    func check(_ nodes: NodeStates<Node>, changed: Int) -> String? { nil }

    func atRest(_ nodes: NodeStates<Node>) -> RestingState {
        let up = nodes.indices.filter(nodes.isUp)
        let holders = up.compactMap { nodes[$0].data }
        let latest = up.compactMap { nodes[$0].names?.raft.replica }.max { $0.lastApplied < $1.lastApplied }
        guard let names = latest?.machine, let options = holders.first?.options else {
            return .pending("no node is up")
        }
        guard names.leases.isEmpty else { return .pending("\(names.leases.count) leases are held") }
        for block in names.blocks.keys.sorted().compactMap(names.block) {
            let copies = holders.compactMap { node in
                node.store[block.id].covers(block.version)
                    ? node.store.replicas[block.id]?.read(0..<block.version.length) : nil
            }
            guard copies.allSatisfy({ $0 == copies.first }) else {
                return .pending("the replicas of block \(block.id.rawValue) differ")
            }
            let able = holders.count { node in
                node.store[block.id].covers(block.version)
                    || node.store.usedBytes + block.roomForCopy <= options.capacityBytes
            }
            guard copies.count >= max(1, min(options.replicas, able)) else {
                return .pending("block \(block.id.rawValue) has \(copies.count) intact replicas")
            }
        }
        let garbage = holders.reduce(0) { $0 + $1.store.replicas.keys.count { names.blocks[$0] == nil } }
        return garbage == 0 ? .reached : .pending("\(garbage) replicas belong to no file")
    }
}
