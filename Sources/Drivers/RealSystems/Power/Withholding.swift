import CSeccomp
import Glibc
import UserText

/// What a member has done since its image.
struct Withholding: Sendable {
    var image: FolderImage?
    /// The syncs that wait, each with what it covers.
    var syncs: [(call: HeldCall, data: SyncedData)] = []
    /// The syncs whose data the image has, and that may return.
    var imaged: [HeldCall] = []
    /// The calls that would write durably after their release, and so wait until the member's death.
    var writes: [HeldCall] = []
    var synced = SyncedData()
    /// By thread, the sync that has passed and will come again. Before Linux 5.19, a stop interrupts a held call.
    var repeats: [UInt32: HeldCall] = [:]
    var calls: [HeldCall] { syncs.map(\.call) + imaged + writes }
    /// The first files outside its folder that it has opened for writing.
    var outsideFiles: Set<String> = []
    /// The files whose earlier changes the image couldn't leave out, each with the reason.
    var spared: [(file: SeenFile, isLog: Bool, reason: String)] = []
    /// The real path of its folder.
    let folder: String

    mutating func takeImage(keeping kept: Set<FolderImage.FileID>, after ledger: inout SyncLedger?, isStopped: Bool)
        throws
    {
        ledger?.makesCopies = false
        ledger?.synchronous.findNewFiles(at: SyncLedger.now) { _ in false }
        image = try FolderImage(of: folder, keeping: kept) { file in
            guard let ledger else { return .all }
            let remains = ledger.remains(of: file)
            // A pause or a kill may come between a write and its sync.
            if remains == .untold, !isStopped || !ledger.isLog(file.identity) {
                spared.append((file, ledger.isLog(file.identity), ledger.obstacle(at: file)))
            }
            return remains
        }
        try image?.truncateFiles(as: ledger)
    }

    /// Names a spared file that the loss of power hasn't tested, as it would by a sync or by a write to a log.
    var sparedChanges: String? {
        let untested = spared.first { file, isLog, _ in
            !synced.touches(file.identity.id) && (!isLog || file.isUnchanged)
        }
        guard let (file, _, reason) = untested else { return nil }
        let name = Printable.line("$DATA" + file.path.dropFirst(folder.count))
        return "power-off couldn't take unsynced changes from \(name), because \(reason)"
    }

    /// The file whose sync waits, although the data that it may replace is gone already; nil if there is none.
    var lateFile: String? {
        let late = syncs.flatMap { $0.data.files.union($0.data.parts.keys) }.first {
            image?.overtaken.contains($0) == true
        }
        return late.flatMap { image?.copied[$0]?.path }
    }

    /// The names of the files whose syncs wait. That of the folder stands for any other sync.
    var waitingFiles: Set<String> {
        let paths = syncs.flatMap { _, data in
            data.isAll ? [""] : data.files.union(data.parts.keys).map { image?.copied[$0]?.path ?? "" }
        }
        return Set(paths.map { FollowedWrite.File($0, of: 0).name })
    }

    /// Holds each call but an ordinary open. Writes to a file that is opened with `O_DSYNC` would need no further call.
    mutating func take(_ call: HeldCall) -> Bool {
        if let passed = repeats.removeValue(forKey: call.facts.thread), call.repeats(passed) { return false }
        if let place = imaged.firstIndex(where: { $0.facts.thread == call.facts.thread && call.repeats($0) }) {
            imaged[place] = call
            return true
        }
        if call.isSync {
            let data = SyncedData(of: call)
            syncs.append((call, data))
            synced = synced.union(data)
            return true
        }
        guard let flags = call.openFlags, flags & O_DSYNC == 0 || opensKeptFile(call) else {
            writes.append(call)
            return true
        }
        if flags & O_ACCMODE != O_RDONLY, outsideFiles.count < 64, let path = call.openedFile,
            !path.hasPrefix(folder + "/")
        {
            outsideFiles.insert(path)
        }
        return false
    }

    private func opensKeptFile(_ call: HeldCall) -> Bool {
        var facts = stat()
        guard let path = call.openedFile, stat(path, &facts) == 0 else { return false }
        return image?.kept.contains(FolderImage.FileID(facts)) == true
    }
}
