import CSeccomp
import Records

/// Holds the syncs of members before they begin, at once or from a chosen moment on.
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
    /// The syncs of all members that haven't had to wait.
    private(set) var passedSyncs = 0

    mutating func close(for members: some Sequence<Int>) {
        for member in members { calls[member] = calls[member] ?? [] }
    }

    /// Returns the syncs that have waited.
    mutating func open(for member: Int) -> [HeldCall] { calls.removeValue(forKey: member) ?? [] }

    mutating func noteDeath(of member: Int) {
        moments.noteDeath(of: member)
        recoveries[member] = nil
    }

    /// Call it when a member's folder is as a loss of power has left it.
    ///
    /// - Parameter ledger: the member's until then.
    mutating func expectRecovery(of member: Int, after ledger: SyncLedger) {
        recoveries[member] = RecoveryWatch(of: needed(SeenFile.all(in: ledger.folder), of: member, ledger))
    }

    /// Those of the files that were synced, or have the name of one that was.
    private func needed(_ files: [SeenFile], of member: Int, _ ledger: SyncLedger) -> [(file: SeenFile, name: String)] {
        let names = syncedNames[member] ?? []
        let all = files.map { (file: $0, name: Self.name(of: $0.path, in: ledger)) }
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
    mutating func holds(_ call: HeldCall, after ledger: inout SyncLedger?) -> Bool {
        let member = call.member
        let drops = ledger?.drops.take() ?? []
        if let ledger, isWatching, calls[member] == nil, isDue(call, drops, after: ledger) { close(for: [member]) }
        calls[member]?.append(call)
        if calls[member] == nil { passedSyncs += 1 }
        return calls[member] != nil
    }

    private mutating func isDue(_ call: HeldCall, _ drops: [Drops.Drop], after ledger: SyncLedger) -> Bool {
        let member = call.member
        let label = Self.label(of: call, after: ledger)
        if moments.isRecovering(member) {
            let file = label.name.isEmpty || moments.isLog(label, at: member) ? nil : SeenFile(at: call.descriptorLink)
            if moments.note(recoveries[member]?.steps(beforeSyncOf: file, after: drops) ?? []) { return true }
        }
        let removed = Set(needed(drops.map(\.file), of: member, ledger).map(\.name))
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
