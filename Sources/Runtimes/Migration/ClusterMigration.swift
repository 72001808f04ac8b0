import LoopbackRuntime
import ProtocolKit

/// Migrates the folder that `coordbench serve` was given.
///
/// Revision 9730b2a wrote no file `cluster`, and gave every served cluster one number. So a folder without that file,
/// whose logs have this number, is of that revision, even if some nodes have been migrated since.
package struct ClusterMigration {
    /// The number of every cluster that revision 9730b2a served.
    ///
    /// To run one of its nodes by hand, give `coordbench node` the flag `--cluster 357645309509`.
    static let format2Cluster: UInt64 = 0x53_4552_5645

    let folder: String
    let variant: Variant
    let nodes: Int
    /// The nodes that start as replacements, whose files don't matter.
    let replaced: [Int]

    package init(folder: String, variant: Variant, nodes: Int, replaced: [Int]) {
        self.folder = folder
        self.variant = variant
        self.nodes = nodes
        self.replaced = replaced
    }

    /// Migrates every node that needs it, after all have been checked.
    ///
    /// - Parameter note: gets a sentence for each node that was migrated.
    /// - Returns: the record of a cluster that has none on disk; it is for the caller to write once the nodes run.
    package func run(note: (String) -> Void) throws(RuntimeError) -> ClusterRecord? {
        let stored = try ClusterRecord.read(folder: folder)
        guard let record = try stored == nil ? adopted() : stored, record.system == variant.system,
            record.nodes == nodes
        else {
            return nil
        }
        let migrations = (0..<nodes).filter { !replaced.contains($0) }.map { migration(of: $0, in: record.number) }
        let lackHardState = try migrations.map { migration throws(RuntimeError) in try migration.check() }
        // The journals of both look alike, but a majority of Multi-Paxos has stored a promise.
        if variant.system == Format2System.multiPaxos.rawValue, !lackHardState.isEmpty, !lackHardState.contains(false) {
            throw .foreignData(
                path: folder, reason: "it has log format 2, and multi-paxos can't have written it; paxos can")
        }
        for migration in migrations {
            if let kept = try migration.run() { note(NodeMigration.sentence(keptIn: kept)) }
        }
        return stored == nil ? record : nil
    }

    private func migration(of node: Int, in cluster: UInt64) -> NodeMigration {
        NodeMigration(
            folder: "\(folder)/node-\(node)", system: variant.system, nodes: nodes,
            identity: LogFormat.Identity(cluster: cluster, node: UInt32(node)))
    }

    /// The record of a folder of revision 9730b2a; nil for any other folder.
    private func adopted() throws(RuntimeError) -> ClusterRecord? {
        var found: [Int] = []
        for name in try LogFolder.names(in: folder) where name.hasPrefix("node-") {
            guard let node = Int(name.dropFirst(5)), (0..<1 << 16).contains(node) else { continue }
            let clusters = try LogFolder.headers(in: "\(folder)/\(name)").map(\.cluster)
            let isDue = try migration(of: node, in: Self.format2Cluster).isDue
            if isDue || clusters.contains(Self.format2Cluster) { found.append(node) }
        }
        guard let last = found.max() else { return nil }
        guard last < nodes else {
            throw .foreignData(
                path: folder, reason: "it holds \(last + 1) nodes, not \(nodes); say --nodes \(last + 1)")
        }
        if let lost = (0..<nodes).first(where: { !found.contains($0) && !replaced.contains($0) }) {
            throw .recordsLost(
                path: "\(folder)/node-\(lost)",
                reason: "its log is gone, or the cluster was served with another --nodes; don't guess that number, "
                    + "which decides where data is")
        }
        // The coordinator of that revision forgot aborts, so a transaction in doubt would now be taken for committed.
        guard !"\(variant)".contains("presumed=commit") else {
            throw .foreignData(path: folder, reason: "it was written with presumed abort; leave presumed=commit out")
        }
        return ClusterRecord(system: variant.system, nodes: nodes, number: Self.format2Cluster, hasRun: true)
    }
}

extension NodeMigration {
    /// Tells the user of a migration.
    package static func sentence(keptIn folder: String) -> String {
        "migrated from log format 2 to \(LogFormat.version); the old files are kept in \(folder)"
    }
}
