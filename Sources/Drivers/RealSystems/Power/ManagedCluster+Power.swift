import CSeccomp
import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import UserText

extension ManagedCluster {
    /// Takes images of members' folders, and lets the members run on for a moment. If it throws, they go on as before.
    ///
    /// At first their syncs pass, which shows one that covers the wrong data. Then none does, which shows one that comes late.
    func withholdSyncs(of named: [Int], _ stakes: PowerStakes) throws {
        guard let power else { return }
        let struck = named.uniqued().filter { member in
            power.state.value.withholdings[member] == nil && members.with { !$0[member].groups.isEmpty }
        }
        guard !struck.isEmpty else { return }
        do {
            let start = MonotonicClock.now()
            let (files, isAtOnce) = try takeImagesAndPassSyncs(of: struck, power, stakes)
            for _ in 0..<2 where !isAtOnce {
                let step = Patience(nanoseconds: power.stepNanoseconds, isCancelled: isCancelled)
                stakes.place()
                while !step.isOver { Pause.milliseconds(5) }
            }
            // They die one by one, but must lose power together.
            for member in struck { send(SIGSTOP, to: member) }
            for (member, open) in zip(struck, files) { try review(member, open, power) }
            power.state.update {
                let held = stakes.role.followsWindow ? 0 : MonotonicClock.now() - start
                $0.longestNanoseconds = max($0.longestNanoseconds ?? 0, held)
                $0.comingLosses -= struck.count
            }
        } catch {
            for member in struck { releaseSyncs(of: member) }
            throw error
        }
    }

    /// Kills a member whose syncs are withheld, and gives it its image back.
    func cutPower(of member: Int, isTorn: Bool) throws {
        if let power, members.with({ $0[member].groups.isEmpty }) { try takeImage(ofDead: member, power) }
        guard let power, let latest = power.state.value.withholdings[member]?.image else {
            throw DeploymentError("node \(member) was down")
        }
        defer { power.endWithholding(of: member)?.image?.discard() }
        try crash(member)
        let ledger = power.ledgers[member].value
        power.endLedger(of: member)
        let image = try latest.atDeath()
        if !image.kept.isEmpty { try image.truncateFiles(as: ledger) }
        if isTorn {
            var files: [FolderImage.TearableFile] = []
            try power.state.update {
                files = try image.tear(&$0.random)
                $0.tears.note(isTorn: !files.isEmpty)
            }
            let names = files.filter(\.isOverwritten).map { FollowedWrite.File($0.path, of: 0).name }
            power.gate.update { $0.moments.overwrittenFiles.formUnion(names) }
        }
        if let ledger { power.gate.update { $0.noteSyncedFiles(of: member, in: ledger) } }
        try image.restore()
        if let ledger { power.gate.update { $0.expectRecovery(of: member, after: ledger) } }
        beginLedger(of: member)
    }

    private func takeImage(ofDead member: Int, _ power: PowerSupply) throws {
        var withholding = Withholding(folder: realFolder(of: member))
        try power.ledgers[member].update { try withholding.takeImage(keeping: [], after: &$0, isStopped: true) }
        power.state.update {
            $0.withholdings[member] = withholding
            $0.sparedChanges = $0.sparedChanges ?? withholding.sparedChanges
            $0.comingLosses -= 1
        }
    }

    /// Lets members go on whose turn to die hasn't come, because the window has ended.
    func releaseSyncs() {
        for member in layout.members { releaseSyncs(of: member) }
    }

    private func releaseSyncs(of member: Int) {
        guard let ended = power?.endWithholding(of: member) else { return }
        ended.image?.discard()
        resumeUnlessPaused(member)
    }

    func resumeUnlessPaused(_ member: Int) {
        if members.with({ !$0[member].isPaused }) { send(SIGCONT, to: member) }
    }

    func takeImages(of struck: [Int], _ power: PowerSupply) throws -> [WritableFiles] {
        defer { for member in struck { resumeUnlessPaused(member) } }
        for member in struck { send(SIGSTOP, to: member) }
        return try struck.map { member in
            let open = try WritableFiles(of: try awaitStandstill(of: member))
            let kept = open.synchronous(hasSubmitted: power.state.value.submitters.contains(member))
            let isPaused = members.with { $0[member].isPaused }
            var withholding = Withholding(folder: realFolder(of: member))
            try power.ledgers[member].update {
                try withholding.takeImage(keeping: kept, after: &$0, isStopped: isPaused)
            }
            power.state.update { $0.withholdings[member] = withholding }
            return open
        }
    }

    /// Stops each thread once it has finished its write or its sync, and returns the member's processes.
    func awaitStandstill(of member: Int) throws -> [pid_t] {
        for _ in 0..<20 {
            let patience = Patience(nanoseconds: .milliseconds(500))
            let processes = members.processes(of: member)
            repeat {
                if stopThreads(of: processes, member: member) {
                    guard members.processes(of: member) == processes else { break }
                    return processes
                }
                Pause.milliseconds(1)
            } while !patience.isOver
            // After vfork, a parent can't stop until its child has gone on.
            send(SIGCONT, to: member)
            send(SIGSTOP, to: member)
        }
        throw DeploymentError("the processes of node \(member) didn't stop within 10 s")
    }

    /// Returns whether all threads had stopped already, or wait in a held call.
    private func stopThreads(of processes: [pid_t], member: Int) -> Bool {
        let calls = (power?.state.value.withholdings[member]?.calls ?? []) + (power?.gate.value.calls[member] ?? [])
        let held = calls.map { pid_t($0.facts.thread) }
        var areStill = true
        for process in processes {
            for (thread, state) in ProcessStates.of(process) where !"TtZX".unicodeScalars.contains(state) {
                cseccomp_signal_thread(process, thread, SIGSTOP)
                if state == "R" || !held.contains(thread) { areStill = false }
            }
        }
        return areStill
    }

    /// Notes what the loss of power can show. Throws if the member may have data that its image says nothing about.
    private func review(_ member: Int, _ open: WritableFiles, _ power: PowerSupply) throws {
        let state = power.state.value
        guard !state.foreigners.contains(member) else {
            throw DeploymentError("node \(member) runs a 32-bit program, whose syncs power-off can't follow")
        }
        guard let withholding = state.withholdings[member] else { return }
        let changed = open.changed
        let usesFolder =
            withholding.synced != SyncedData() || !withholding.writes.isEmpty || withholding.image?.isOutdated == true
            || changed.contains { $0.hasPrefix(withholding.folder + "/") }
        let mixed = open.mixed.first { changed.contains($0) }
        let isGated = power.gate.value.calls[member] != nil
        power.state.update {
            // The earlier losses have tested the logs, and a busy one has changes at any time.
            if !isGated { $0.sparedChanges = $0.sparedChanges ?? withholding.sparedChanges }
            if usesFolder { $0.hasMetWrites = true }
            if let mixed { $0.mixedFile = Printable.line(mixed.replacing(withholding.folder, with: "$DATA")) }
        }
        // A server with a log in its folder uses shared memory only between its processes.
        let hasLog = usesFolder || state.hasMetWrites || open.hasFile(in: withholding.folder)
        let outside = (changed + open.mapped + withholding.outsideFiles.sorted()).filter { path in
            !path.hasPrefix(withholding.folder + "/") && path != withholding.folder + ".log"
                && !WritableFiles.isKernels(path)
                && !(WritableFiles.isSharedMemory(path) && hasLog)
        }
        guard let first = outside.first else { return }
        throw DeploymentError(
            "node \(member) writes to \(Printable.line(first)), and power-off can undo writes only within $DATA")
    }
}
