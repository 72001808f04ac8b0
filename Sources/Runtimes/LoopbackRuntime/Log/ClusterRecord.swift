import Glibc
import Measurement
import ProtocolKit

/// The file `cluster` in a data folder: lines of a name and a value that describe the cluster served from it.
///
/// A node can't tell an emptied folder from a new one. This record can: once the cluster has run, each node has a log.
package struct ClusterRecord: Equatable, Sendable {
    package var system: String
    package var nodes: Int
    /// The number that identifies the cluster in its logs and between its nodes.
    package var number: UInt64
    package var hasRun: Bool

    package init(system: String, nodes: Int, number: UInt64, hasRun: Bool) {
        self.system = system
        self.nodes = nodes
        self.number = number
        self.hasRun = hasRun
    }

    private static func path(in folder: String) -> String { "\(folder)/cluster" }

    /// The record of a folder; nil if there is none.
    package static func read(folder: String) throws(RuntimeError) -> ClusterRecord? {
        let path = path(in: folder)
        guard access(path, F_OK) == 0 else { return nil }
        var values: [Substring: Substring] = [:]
        let text = try LogFolder.read(path).text
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ", maxSplits: 1)
            if words.count == 2 { values[words[0]] = words[1] }
        }
        guard let system = values["system"], let nodes = values["nodes"].flatMap({ Int($0) }),
            let number = values["number"].flatMap({ UInt64($0) }), let hasRun = values["has-run"]
        else { throw .corrupt(path: path, offset: 0, reason: "it doesn't name a system, its nodes and its number") }
        return ClusterRecord(system: String(system), nodes: nodes, number: number, hasRun: hasRun == "yes")
    }

    package func write(folder: String) throws(RuntimeError) {
        let path = Self.path(in: folder)
        let temporary = "\(path).part"
        let text = "system \(system)\nnodes \(nodes)\nnumber \(number)\nhas-run \(hasRun ? "yes" : "no")\n"
        let fd = try LogFolder.open(writing: temporary, flags: O_CREAT | O_TRUNC)
        defer { close(fd) }
        try Array(text.utf8).withUnsafeBufferPointer { (region) throws(RuntimeError) in
            try LogFolder.write(fd, UnsafeRawBufferPointer(region), at: 0, path: temporary)
        }
        try LogFolder.sync(fd, path: temporary)
        guard rename(temporary, path) == 0 else { throw .cannotWrite(path: path, reason: Socket.reason()) }
        try LogFolder.syncFolder(folder)
    }

    /// The record of a cluster that is about to be served from a folder; a new folder gets one.
    ///
    /// - Parameter replaced: the nodes that start as replacements, whose logs may be gone.
    /// - Throws: ``RuntimeError`` if the folder is another cluster's or the log of a node is gone.
    package static func claim(
        folder: String, system: String, nodes: Int, replaced: [Int]
    ) throws(RuntimeError) -> ClusterRecord {
        guard let record = try read(folder: folder) else {
            for node in 0..<nodes where try holdsLog(folder, node) {
                // Not `recordsLost`, whose advice is to replace the node: that wouldn't help.
                throw .foreignData(
                    path: folder,
                    reason: "node \(node) has a log here, and the file 'cluster' that belongs to it is missing")
            }
            let record = ClusterRecord(system: system, nodes: nodes, number: MonotonicClock.wall(), hasRun: false)
            try record.write(folder: folder)
            return record
        }
        guard record.system == system, record.nodes == nodes else {
            throw .foreignData(
                path: folder, reason: "it holds \(record.system) on \(record.nodes) node\(record.nodes == 1 ? "" : "s")"
            )
        }
        for node in 0..<nodes where record.hasRun && !replaced.contains(node) {
            guard try holdsLog(folder, node) else {
                throw .recordsLost(path: "\(folder)/node-\(node)", reason: "the node has run, and its log is gone")
            }
        }
        return record
    }

    private static func holdsLog(_ folder: String, _ node: Int) throws(RuntimeError) -> Bool {
        let path = "\(folder)/node-\(node)"
        guard access(path, F_OK) == 0 else { return false }
        return try !LogFolder.epochs(in: path).isEmpty || LogReplacement.isUnderWay(in: path)
    }
}
