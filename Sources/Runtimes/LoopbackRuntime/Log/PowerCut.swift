import ByteCoding
import Glibc
import ProtocolKit

/// Simulates a power cut on the folder of a killed process.
///
/// SIGKILL loses nothing, since the page cache outlives the process. A power cut loses all unsynced data. The log
/// publishes how far it has synced, and this deletes everything beyond.
public enum PowerCut {
    /// Erases unsynced sectors.
    ///
    /// - Parameters:
    ///   - folder: the folder of a node that doesn't run.
    ///   - survives: whether the next unsynced sector reached the disk anyway. A disk writes them in any order.
    /// - Returns: bytes that were lost.
    @discardableResult
    public static func strike(folder: String, survives: () -> Bool = { false }) throws(RuntimeError) -> Int {
        let mark = try SyncedMark.read(folder: folder)?.synced ?? .beginning
        var lost = 0
        for name in try LogFolder.names(in: folder) where name.hasPrefix("wal-") {
            guard let epoch = UInt64(name.dropFirst(4), radix: 16), epoch >= mark.epoch else { continue }
            lost += try clear("\(folder)/\(name)", from: epoch == mark.epoch ? mark.offset : 0, survives)
        }
        // Unsynced writes don't outlive the machine's restart.
        _ = try SyncedMark(folder: folder, synced: mark, written: .beginning, isSynced: false)
        return lost
    }

    private static func clear(_ path: String, from synced: Int, _ survives: () -> Bool) throws(RuntimeError) -> Int {
        let used = try LogFolder.read(path).withUnsafeBytes { ($0.lastIndex { $0 != 0 } ?? -1) + 1 }
        let fd = try LogFolder.open(writing: path, flags: 0)
        defer { close(fd) }
        let sector = LogFormat.sectorBytes
        let zeros = [UInt8](repeating: 0, count: sector)
        var lost = 0
        var start = synced
        while start < used {
            let end = min((start / sector + 1) * sector, used)
            if !survives() {
                try zeros[..<(end - start)].withUnsafeBufferPointer { (region) throws(RuntimeError) in
                    try LogFolder.write(fd, UnsafeRawBufferPointer(region), at: start, path: path)
                }
                lost += end - start
            }
            start = end
        }
        return lost
    }
}
