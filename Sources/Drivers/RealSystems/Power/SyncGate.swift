import CSeccomp
import Records

/// Holds the syncs of all members before they begin, at once or from a chosen moment on.
struct SyncGate: Sendable {
    /// The files that a recovery is watched for.
    private static let mostFiles = 16

    var moments = SyncMoments()
    /// By member, the syncs that wait. Nil for a member whose syncs may begin.
    private(set) var calls: [Int: [HeldCall]] = [:]
    /// By member and name, the file that was synced last.
    private var latestPaths: [Int: [String: String]] = [:]
    /// By member, those files before its recovery.
    private var recovered: [Int: [SeenFile]] = [:]

    mutating func close(for members: some Sequence<Int>) {
        for member in members { calls[member] = calls[member] ?? [] }
    }

    /// Returns the syncs that have waited.
    mutating func open(for member: Int) -> [HeldCall] { calls.removeValue(forKey: member) ?? [] }

    /// Call it when a member's folder is as a loss of power has left it.
    mutating func expectRecovery(of member: Int) {
        moments.noteDeath(of: member)
        recovered[member] = latestPaths[member, default: [:]].values.compactMap(SeenFile.init)
    }

    /// Returns whether a sync has to wait.
    ///
    /// - Parameter ledger: that of the call's member, before it has taken the call.
    mutating func holds(_ call: HeldCall, after ledger: SyncLedger?, among members: Range<Int>) -> Bool {
        if let ledger, calls.isEmpty, isDue(call, after: ledger) { close(for: members) }
        calls[call.member]?.append(call)
        return calls[call.member] != nil
    }

    private mutating func isDue(_ call: HeldCall, after ledger: SyncLedger) -> Bool {
        let member = call.member
        if moments.isRecovering(member), recovered[member, default: []].contains(where: Self.hasLostData) {
            recovered[member] = nil
            if moments.noteDrop() { return true }
        }
        guard call.facts.kind == CSECCOMP_FSYNC, let file = SeenFile(at: call.descriptorLink),
            let path = AtomicFile.linkTarget(call.descriptorLink), path.hasPrefix(ledger.folder + "/")
        else { return moments.note(SyncMoments.Label(name: ""), at: member) }
        let name = FollowedWrite.File(String(path.dropFirst(ledger.folder.count)), of: member).name
        if latestPaths[member]?[name] != nil || latestPaths[member]?.count ?? 0 < Self.mostFiles {
            latestPaths[member, default: [:]][name] = path
        }
        return moments.note(SyncMoments.Label(name: name, isNew: ledger.isNew(file)), at: member)
    }

    /// Less than a sector is a lock file, or the torn end of a log.
    private static func hasLostData(_ earlier: SeenFile) -> Bool {
        let present = SeenFile(at: earlier.path).flatMap { $0.identity == earlier.identity ? $0.stamp.size : nil }
        return earlier.stamp.size - (present ?? 0) > FolderImage.sectorBytes
    }
}
