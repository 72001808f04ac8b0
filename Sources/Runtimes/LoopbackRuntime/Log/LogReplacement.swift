import ByteCoding
import Glibc
import ProtocolKit

/// Restarts a node as its own replacement. Its old files are moved aside, not deleted.
///
/// The file `replacing` marks a replacement in progress. A start that finds it resumes the replacement, so a crash
/// can't leave an empty folder that looks like a new node's.
enum LogReplacement {
    private static func marker(in folder: String) -> String { "\(folder)/replacing" }

    /// Whether an earlier replacement was interrupted.
    static func isUnderWay(in folder: String) -> Bool { access(marker(in: folder), F_OK) == 0 }

    /// Moves the folder's contents aside if a replacement is requested or was interrupted.
    ///
    /// - Returns: an incarnation that no earlier start of the node has exceeded; nil if nothing is replaced.
    static func begin(
        folder: String, identity: LogFormat.Identity, isAsked: Bool
    ) throws(RuntimeError) -> UInt64? {
        guard isAsked || isUnderWay(in: folder) else { return nil }
        close(try LogFolder.open(writing: marker(in: folder), flags: O_CREAT))
        try LogFolder.syncFolder(folder)
        let names = try LogFolder.names(in: folder)
        let former = names.filter { $0.hasPrefix("replaced-") }
        let contents = names.filter {
            !former.contains($0) && $0 != "replacing" && $0 != "lock" && !$0.hasPrefix("spare")
        }
        if !contents.isEmpty {
            // Folders before the last may have been removed.
            let last = former.compactMap { UInt32($0.dropFirst("replaced-".count)) }.max() ?? 0
            let aside = "\(folder)/replaced-\(UInt64(last) + 1)"
            try LogFolder.create(aside)
            for name in contents where rename("\(folder)/\(name)", "\(aside)/\(name)") != 0 {
                throw .cannotWrite(path: "\(aside)/\(name)", reason: Socket.reason())
            }
            try LogFolder.syncFolder(folder)
        }
        var highest = LostStarts(cluster: identity.cluster, node: identity.node).bound
        for name in try LogFolder.names(in: folder) where name.hasPrefix("replaced-") {
            highest = max(highest, try incarnation(in: "\(folder)/\(name)", identity))
        }
        return highest
    }

    /// Finishes the replacement once the new log exists.
    static func end(folder: String) throws(RuntimeError) {
        unlink(marker(in: folder))
        try LogFolder.syncFolder(folder)
    }

    /// The highest incarnation in the beginnings of segments; damaged ones are skipped.
    private static func incarnation(in folder: String, _ identity: LogFormat.Identity) throws(RuntimeError) -> UInt64 {
        var highest: UInt64 = 0
        for epoch in try LogFolder.epochs(in: folder) {
            let contents = try LogFolder.read("\(folder)/\(LogFolder.segmentName(epoch))")
            let beginning = LogFormat.headerBytes + LogFormat.recordHeaderBytes + 1 + 8
            guard contents.count >= beginning else { continue }
            var scanner = LogScanner(identity: identity)
            contents[0..<beginning].withUnsafeBytes { region in
                do throws(LogDamage) {
                    try scanner.read(region, epoch: epoch, isLast: true)
                    highest = max(highest, scanner.log.incarnation)
                } catch {}
            }
        }
        return highest
    }
}
