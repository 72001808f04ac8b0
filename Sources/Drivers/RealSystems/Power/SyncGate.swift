import CSeccomp
import Records

/// Holds the syncs of all members before they begin, at once or from a chosen moment on.
struct SyncGate: Sendable {
    /// The files that a recovery is watched for.
    private static let mostFiles = 32

    var moments = SyncMoments()
    /// Whether a fault has come since all members last lost power. Its work, such as an election, won't come again.
    var isDisturbed = false
    /// By member, the syncs that wait. Nil for a member whose syncs may begin.
    private(set) var calls: [Int: [HeldCall]] = [:]
    /// By member, the names of the files that it has ever synced. Its other files hold nothing that it needs.
    private var syncedNames: [Int: Set<String>] = [:]
    /// By member, the newest of those files before its recovery, unless that has dropped them.
    private var recovered: [Int: [SeenFile]] = [:]

    mutating func close(for members: some Sequence<Int>) {
        for member in members { calls[member] = calls[member] ?? [] }
    }

    /// Returns the syncs that have waited.
    mutating func open(for member: Int) -> [HeldCall] { calls.removeValue(forKey: member) ?? [] }

    mutating func noteDeath(of member: Int) {
        moments.noteDeath(of: member)
        recovered[member] = nil
    }

    /// Call it when a member's folder is as a loss of power has left it.
    ///
    /// - Parameter ledger: the member's until then.
    mutating func expectRecovery(of member: Int, after ledger: SyncLedger) {
        let name = { (file: SeenFile) in Self.name(of: file.path, in: ledger) }
        let files = SeenFile.all(in: ledger.folder).filter { syncedNames[member]?.contains(name($0)) == true }
        recovered[member] = Array(files.sorted { $0.stamp.time > $1.stamp.time }.prefix(Self.mostFiles))
    }

    /// Call it before a member's folder is replaced. A file may have been synced under another name.
    mutating func noteSyncedFiles(of member: Int, in ledger: SyncLedger) {
        let files = SeenFile.all(in: ledger.folder).filter(ledger.wasSynced)
        syncedNames[member, default: []].formUnion(files.map { Self.name(of: $0.path, in: ledger) })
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
        if moments.isRecovering(member), let files = recovered[member] {
            let lost = files.filter { Self.hasLostData($0, ledger) }.map(\.path)
            recovered[member] = files.filter { !lost.contains($0.path) }
            if let path = lost.first, moments.noteDrop(of: Self.name(of: path, in: ledger), at: member) { return true }
        }
        // The ledger stops copying while the member's syncs are withheld.
        let isOfPlainLoad = ledger.makesCopies && !isDisturbed
        return moments.note(Self.label(of: call, after: ledger), at: member, isOfPlainLoad: isOfPlainLoad)
    }

    private static func label(of call: HeldCall, after ledger: SyncLedger) -> SyncMoments.Label {
        guard call.facts.kind == CSECCOMP_FSYNC, let file = SeenFile(at: call.descriptorLink),
            let path = AtomicFile.linkTarget(call.descriptorLink), path.hasPrefix(ledger.folder + "/")
        else { return SyncMoments.Label(name: "") }
        return SyncMoments.Label(name: name(of: path, in: ledger), isNew: ledger.isNew(file))
    }

    private static func name(of path: String, in ledger: SyncLedger) -> String {
        FollowedWrite.File(String(path.dropFirst(ledger.folder.count)), of: 0).name
    }

    /// Less than a sector is a lock file, or the torn end of a log. A file may have been emptied and filled again.
    private static func hasLostData(_ earlier: SeenFile, _ ledger: SyncLedger) -> Bool {
        let present = SeenFile(at: earlier.path).flatMap { $0.identity == earlier.identity ? $0.stamp.size : nil }
        let least = min(present ?? 0, ledger.truncations.leastSize(of: earlier) ?? .max)
        return earlier.stamp.size - least > FolderImage.sectorBytes
    }
}
