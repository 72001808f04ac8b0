import Deployments
import Glibc
import LoopbackRuntime
import Records

// The time before a loss of power, in which each member's syncs pass and are noted.
extension ManagedCluster {
    func beginToFollowSyncs() {
        power?.expectLosses()
        for member in layout.members {
            power?.endLedger(of: member)
            beginLedger(of: member)
        }
    }

    /// Takes a member's present files for durable, unless it has a ledger. Its set-up runs outside the filter.
    func beginLedger(of member: Int) {
        guard let power, power.ledgers[member].value == nil else { return }
        let state = power.state.value
        // The recovery from the last loss may show a step that needs another.
        guard state.comingLosses > 0 || state.evidence.isRepeated || power.nextLoss != nil else { return }
        let own = realFolder(of: member)
        let ledger = power.ledgers[member]
        ledger.set(SyncLedger(of: own, since: SyncLedger.now))
        let kept = try? openFiles(of: member).synchronousFiles
        let blindness = power.blindness(at: member) ?? (kept == nil ? "its node's open files couldn't be seen" : nil)
        ledger.update {
            for file in kept ?? [] { $0?.synchronous.add(file) }
            if let blindness { $0?.blindness = blindness }
        }
        var bounds = FolderImage.Bounds()
        let patience = Patience(nanoseconds: bounds.nanoseconds, isCancelled: isCancelled)
        for file in SeenFile.all(in: own) where file.bytes <= bounds.bytes && !patience.isOver {
            bounds.bytes -= file.bytes
            ledger.update { $0?.adopt(file.path) }
        }
    }

    private func openFiles(of member: Int) throws -> WritableFiles {
        defer { resumeUnlessPaused(member) }
        return try WritableFiles(of: try awaitStandstill(of: member))
    }

    func realFolder(of member: Int) -> String { "\(realPath(folder) ?? folder)/\(member)" }
}
