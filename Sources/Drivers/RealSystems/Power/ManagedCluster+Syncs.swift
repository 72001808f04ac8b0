import Deployments
import Glibc
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

// The first part of a loss of power, in which each sync advances its member's image and then passes.
extension ManagedCluster {
    func takeImagesAndPassSyncs(of struck: [Int], _ power: PowerSupply, _ load: (any BlackoutLoad)?) throws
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
        while true {
            // A member that has fallen behind would count for the next write.
            for member in power.waitingMembers(among: struck) where trail.count > 0 { try passSyncs(of: member, power) }
            let first = trail.count % struck.count
            guard let write = try followWrite(of: load, at: Array(struck[first...] + struck[..<first]), power) else {
                break
            }
            let timeShare = Double(MonotonicClock.now() - start) / Double(9 * power.stepNanoseconds)
            guard trail.goesOn(after: write, timeShare: timeShare) else { break }
        }
        power.note(trail, at: struck)
    }

    /// Nil if no write ends in time.
    ///
    /// - Parameter struck: in the order in which their syncs pass.
    private func followWrite(of load: any BlackoutLoad, at struck: [Int], _ power: PowerSupply) throws -> WriteTrail
        .Write?
    {
        let patience = Patience(nanoseconds: 15 * power.stepNanoseconds, isCancelled: isCancelled)
        while !patience.isOver {
            let earlier = power.images(of: struck).map(\.stateOfKeptFiles)
            var turns = SyncTurns(order: struck, stepNanoseconds: power.stepNanoseconds, at: MonotonicClock.now())
            load.write()
            switch try passSyncs(during: load, in: &turns, power, patience) {
            case nil, .impossible: return nil
            case .underWay, .prepared: continue
            case .written:
                let later = power.images(of: struck).map(\.stateOfKeptFiles)
                let synced = struck.indices.count { turns.passed.contains(struck[$0]) || later[$0] != earlier[$0] }
                let waiting = power.waitingMembers(among: struck)
                let hasChanges = power.images(of: struck.filter { !waiting.contains($0) }).contains(
                    where: \.hasWriteAfterSync)
                return WriteTrail.Write(hasSync: synced > 0, isDoubtful: hasChanges || 2 * synced <= struck.count)
            }
        }
        return nil
    }

    /// Returns the write's state when it has ended, or when nothing has happened for long, as at a paused member.
    private func passSyncs(
        during load: any BlackoutLoad, in turns: inout SyncTurns, _ power: PowerSupply, _ patience: Patience
    ) throws -> BlackoutStep? {
        while !patience.isOver, !turns.isIdle(at: MonotonicClock.now()) {
            Pause.milliseconds(1)
            // In this order, a sync that follows the answer isn't passed.
            let waiting = power.waitingMembers(among: turns.order)
            let step = load.step
            guard step == .underWay else { return step }
            guard let member = turns.next(among: waiting, at: MonotonicClock.now()) else { continue }
            try passSyncs(of: member, power)
            turns.notePass(of: member, at: MonotonicClock.now())
        }
        return .underWay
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
        for sync in held.syncs where !sync.call.release() {
            power.state.update { $0.withholdings[member]?.repeats[sync.call.facts.thread] = sync.call }
        }
    }
}
