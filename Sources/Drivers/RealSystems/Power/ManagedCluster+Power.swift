import CSeccomp
import Deployments
import Glibc
import LoadGeneration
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
            let files = try takeImagesAndPassSyncs(of: struck, power, stakes.load)
            for _ in 0..<2 {
                let step = Patience(nanoseconds: power.stepNanoseconds, isCancelled: isCancelled)
                stakes.place()
                while !step.isOver { Pause.milliseconds(5) }
            }
            for (member, open) in zip(struck, files) { try review(member, open, power) }
            power.state.update { $0.longestNanoseconds = max($0.longestNanoseconds ?? 0, MonotonicClock.now() - start) }
        } catch {
            for member in struck { power.endWithholding(of: member)?.image?.discard() }
            throw error
        }
    }

    /// Kills a member whose syncs are withheld, and gives it its image back.
    func cutPower(of member: Int, isTorn: Bool) throws {
        guard let power, let latest = power.state.value.withholdings[member]?.image else {
            throw DeploymentError("node \(member) was down")
        }
        defer { power.endWithholding(of: member)?.image?.discard() }
        try crash(member)
        let image = try latest.atDeath()
        if isTorn { try power.state.update { try image.tear(&$0.random) } }
        try image.restore()
    }

    /// Lets members go on whose turn to die hasn't come, because the window has ended.
    func releaseSyncs() {
        for member in layout.members { power?.endWithholding(of: member)?.image?.discard() }
    }

    private func takeImages(of struck: [Int], _ power: PowerSupply) throws -> [WritableFiles] {
        defer { for member in struck where members.with({ !$0[member].isPaused }) { send(SIGCONT, to: member) } }
        for member in struck { send(SIGSTOP, to: member) }
        return try struck.map { member in
            let open = try WritableFiles(of: try awaitStandstill(of: member))
            let own = "\(realPath(folder) ?? folder)/\(member)"
            let state = power.state.value
            let image = try FolderImage(
                of: own, keeping: open.synchronous(hasSubmitted: state.submitters.contains(member)),
                after: state.ledgers[member])
            power.state.update { $0.withholdings[member] = .init(image: image, folder: own) }
            return open
        }
    }

    private func takeImagesAndPassSyncs(of struck: [Int], _ power: PowerSupply, _ load: (any BlackoutLoad)?) throws
        -> [WritableFiles]
    {
        let isBlackout = members.with { all in all.indices.allSatisfy { struck.contains($0) || all[$0].groups.isEmpty }
        }
        guard isBlackout, let load, let writes = load.holdUsers() else {
            let files = try takeImages(of: struck, power)
            try passSyncsOfLoad(of: struck, power)
            return files
        }
        defer { load.releaseUsers() }
        let files = try takeImages(of: struck, power)
        try follow(writes, of: load, at: struck, power)
        return files
    }

    /// Passes syncs for the time of a step, or until some have passed. An operation may need several, one after the other.
    private func passSyncsOfLoad(of struck: [Int], _ power: PowerSupply) throws {
        var patience = Patience(nanoseconds: power.stepNanoseconds, isCancelled: isCancelled)
        var rounds = 0
        // Each round visits all files.
        let limit = Patience(nanoseconds: 5 * power.stepNanoseconds)
        while !limit.isOver, !patience.isOver, rounds < 8 {
            Pause.milliseconds(2)
            let waiting = power.waitingMembers(among: struck)
            guard !waiting.isEmpty else { continue }
            for member in waiting { try passSyncs(of: member, power) }
            rounds += 1
            if rounds < 4 { patience = Patience(nanoseconds: power.stepNanoseconds / 2, isCancelled: isCancelled) }
        }
    }

    /// Lets the load make one write after the other, and passes the syncs that come before each answer.
    private func follow(_ writes: ClosedRange<Int>, of load: any BlackoutLoad, at struck: [Int], _ power: PowerSupply)
        throws
    {
        let start = MonotonicClock.now()
        var trail = WriteTrail(writes)
        power.state.update { $0.followedWrites = $0.followedWrites ?? 0 }
        while let write = try followWrite(of: load, at: struck, power) {
            power.state.update { $0.followedWrites? += 1 }
            let timeShare = Double(MonotonicClock.now() - start) / Double(9 * power.stepNanoseconds)
            guard trail.goesOn(after: write, timeShare: timeShare) else { return }
        }
    }

    /// Nil if the write doesn't end in time.
    private func followWrite(of load: any BlackoutLoad, at struck: [Int], _ power: PowerSupply) throws -> WriteTrail
        .Write?
    {
        let patience = Patience(nanoseconds: 5 * power.stepNanoseconds, isCancelled: isCancelled)
        var hasSync = false
        load.write()
        while !patience.isOver {
            Pause.milliseconds(1)
            // In this order, a sync that follows the answer isn't passed.
            let waiting = power.waitingMembers(among: struck)
            switch load.step {
            case nil: return nil
            case .underWay:
                for member in waiting { try passSyncs(of: member, power) }
                if !waiting.isEmpty { hasSync = true }
            case .prepared:
                hasSync = false
                load.write()
            case .written:
                let held = power.state.value.withholdings
                let hasLeftChanges = struck.contains { held[$0]?.image?.hasWriteAfterSync == true }
                return WriteTrail.Write(hasSync: hasSync, hasLeftChanges: hasLeftChanges)
            }
        }
        return nil
    }

    private func passSyncs(of member: Int, _ power: PowerSupply) throws {
        send(SIGSTOP, to: member)
        defer { send(SIGCONT, to: member) }
        _ = try awaitStandstill(of: member)
        guard let held = power.state.value.withholdings[member] else { return }
        let image = try held.image?.advanced(by: held.syncs.reduce(SyncedData()) { $0.union($1.data) })
        power.state.update {
            $0.withholdings[member]?.image = image
            $0.withholdings[member]?.syncs.removeFirst(held.syncs.count)
        }
        for sync in held.syncs { sync.call.release() }
    }

    /// Waits until each thread has finished its write or its sync, and returns the member's processes.
    private func awaitStandstill(of member: Int) throws -> [pid_t] {
        for _ in 0..<20 {
            let patience = Patience(nanoseconds: .milliseconds(500))
            let processes = members.processes()[member]
            repeat {
                if stopThreads(of: processes, member: member) {
                    guard members.processes()[member] == processes else { break }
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
        let held = power?.state.value.withholdings[member]?.calls.map { pid_t($0.facts.thread) } ?? []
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
        let mixed = open.mixed.first { changed.contains($0.path) && !withholding.synced.touches($0.id) }
        power.state.update {
            if usesFolder { $0.hasMetWrites = true }
            if let mixed { $0.mixedFile = Printable.line(mixed.path.replacing(withholding.folder, with: "$DATA")) }
        }
        // A server with a log in its folder uses shared memory only between its processes.
        let outside = (changed + open.mapped + withholding.outsideFiles.sorted()).filter { path in
            !path.hasPrefix(withholding.folder + "/") && path != withholding.folder + ".log"
                && !WritableFiles.isKernels(path)
                && !(WritableFiles.isSharedMemory(path) && (usesFolder || open.hasFile(in: withholding.folder)))
        }
        guard let first = outside.first else { return }
        throw DeploymentError(
            "node \(member) writes to \(Printable.line(first)), and power-off can undo writes only within $DATA")
    }
}
