import Glibc
import Measurement

/// Bounds the incarnations of a node whose folder is lost, and with it the count of its starts.
///
/// The bound is the number of minutes since 2026. Protocols have room for 23 bits, which it needs from 2041 on. A
/// replacement begins above it, so its next starts may run ahead of the clock. Until the clock has caught up, they are
/// noted in a file outside the node's folder.
///
/// Another machine doesn't have these notes. Before replacing the node there, wait a minute for each noted start.
package struct LostStarts {
    private static let mostIncarnations: UInt64 = 1 << 23

    private let folder: String
    private let name: String
    private let minute: UInt64

    package init(cluster: UInt64, node: UInt32) {
        let minutes = MonotonicClock.wall() / 60_000_000_000
        self.init(
            cluster: cluster, node: node, folder: "/var/tmp/coordbench-starts-\(geteuid())",
            minute: minutes - min(minutes, 29_453_760))
    }

    init(cluster: UInt64, node: UInt32, folder: String, minute: UInt64) {
        (self.folder, name, self.minute) = (folder, "\(cluster)-\(node)-", minute)
    }

    /// An incarnation that no earlier start of the node has exceeded.
    package var bound: UInt64 { notes.filter { $0.name.hasPrefix(name) }.map(\.incarnation).reduce(minute, max) }

    /// Notes a start that is ahead of the clock, and removes the notes that the clock has passed.
    package func note(_ incarnation: UInt64) {
        guard incarnation > minute else { return }
        mkdir(folder, 0o700)
        guard isPrivate else { return }
        // An empty file needs no room on a full disk.
        guard let file = try? LogFolder.open(writing: "\(folder)/\(name)\(incarnation)", flags: O_CREAT) else { return }
        close(file)
        try? LogFolder.syncFolder(folder)
        for old in notes where old.incarnation <= minute || old.name.hasPrefix(name) && old.incarnation < incarnation {
            unlink("\(folder)/\(old.name)")
        }
    }

    /// Any user may have made a folder or a link of this name.
    private var isPrivate: Bool {
        var status = stat()
        return lstat(folder, &status) == 0 && status.st_uid == geteuid() && status.st_mode & S_IFMT == S_IFDIR
    }

    private var notes: [(name: String, incarnation: UInt64)] {
        guard isPrivate else { return [] }
        return ((try? LogFolder.names(in: folder)) ?? []).compactMap { name in
            name.split(separator: "-").last.flatMap { UInt64($0) }.flatMap {
                $0 < Self.mostIncarnations ? (name, $0) : nil
            }
        }
    }
}
