import Glibc

/// Names a full disk as the likely cause of a server's failure. The server often can't, because its output goes there too.
package enum FullDisk {
    /// The free space below which a disk counts as full. etcd asks for this much at once, and a server that fails may
    /// remove what it has written.
    private static let leastMebibytes: UInt64 = 64

    /// How the words begin in a run on one host.
    package static let opening = "the disk of the results folder is full"

    /// Says that the disk of a folder is full, and what to do; nil if it has room or can't be asked.
    ///
    /// - Parameter onRank: whether the folder is a rank's, and not in the results folder.
    package static func words(about folder: String, onRank: Bool = false) -> String? {
        var disk = statvfs()
        guard statvfs(folder, &disk) == 0, disk.f_blocks > 0 else { return nil }
        let lacksBytes = UInt64(disk.f_bavail) * UInt64(disk.f_frsize) < leastMebibytes << 20
        guard lacksBytes || (disk.f_files > 0 && disk.f_favail == 0) else { return nil }
        let lack = lacksBytes ? "less than \(leastMebibytes) MiB are free" : "no inode is free"
        return onRank
            ? "the disk of the rank's folder is full (\(lack)): make room, or choose another --rank-folder"
            : "\(opening) (\(lack)): make room, or choose another --output"
    }
}
