import CSeccomp
import Records

/// Holds the syncs of all members before they begin, at once or from a chosen moment on.
struct SyncGate: Sendable {
    var moments = SyncMoments()
    /// Whether a fault has come since all members last lost power. Its work, such as an election, won't come again.
    var isDisturbed = false
    var isWatching = true
    /// By member, the syncs that wait. Nil for a member whose syncs may begin.
    private(set) var calls: [Int: [HeldCall]] = [:]
    /// By member, the names of the files that it has ever synced. Its other files hold nothing that it needs.
    private var syncedNames: [Int: Set<String>] = [:]
    private var recoveries: [Int: RecoveryWatch] = [:]
    private var removals: [Int: RemovalWatch] = [:]

    mutating func close(for members: some Sequence<Int>) {
        for member in members { calls[member] = calls[member] ?? [] }
    }

    /// Returns the syncs that have waited.
    mutating func open(for member: Int) -> [HeldCall] { calls.removeValue(forKey: member) ?? [] }

    mutating func noteDeath(of member: Int) {
        moments.noteDeath(of: member)
        recoveries[member] = nil
        removals[member] = nil
    }

    /// Call it when a member's folder is as a loss of power has left it.
    ///
    /// - Parameter ledger: the member's until then.
    mutating func expectRecovery(of member: Int, after ledger: SyncLedger) {
        recoveries[member] = RecoveryWatch(of: Self.files(in: ledger, named: syncedNames[member] ?? []))
    }

    /// The files that were synced, or have one of these names.
    private static func files(in ledger: SyncLedger, named names: Set<String>) -> [(file: SeenFile, name: String)] {
        let all = SeenFile.all(in: ledger.folder).map { (file: $0, name: name(of: $0.path, in: ledger)) }
        return all.filter { names.contains($0.name) || ledger.wasSynced($0.file) }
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
        if let ledger, isWatching, calls.isEmpty, isDue(call, after: ledger) { close(for: members) }
        calls[call.member]?.append(call)
        return calls[call.member] != nil
    }

    private mutating func isDue(_ call: HeldCall, after ledger: SyncLedger) -> Bool {
        let member = call.member
        let label = Self.label(of: call, after: ledger)
        let isLog = moments.isLog(label, at: member)
        var removed: Set<String> = []
        if moments.isRecovering(member) {
            let file = label.name.isEmpty || isLog ? nil : SeenFile(at: call.descriptorLink)
            let steps = recoveries[member]?.steps(beforeSyncOf: file, ledger.truncations) ?? []
            if moments.note(steps) { return true }
        } else {
            let names = syncedNames[member] ?? []
            removed = removals[member, default: RemovalWatch()].removals(beforeSyncOfLog: isLog) {
                Self.files(in: ledger, named: names)
            }
        }
        // The ledger stops copying while the member's syncs are withheld.
        let isOfPlainLoad = ledger.makesCopies && !isDisturbed
        return moments.note(label, at: member, afterRemoving: removed, isOfPlainLoad: isOfPlainLoad)
    }

    private static func label(of call: HeldCall, after ledger: SyncLedger) -> SyncMoments.Label {
        guard call.facts.kind == CSECCOMP_FSYNC, let file = SeenFile(at: call.descriptorLink),
            let path = AtomicFile.linkTarget(call.descriptorLink), path.hasPrefix(ledger.folder + "/")
        else { return SyncMoments.Label(name: "") }
        return SyncMoments.Label(name: name(of: path, in: ledger), state: ledger.isNew(file) ? .new : .old)
    }

    private static func name(of path: String, in ledger: SyncLedger) -> String {
        FollowedWrite.File(String(path.dropFirst(ledger.folder.count)), of: 0).name
    }
}
