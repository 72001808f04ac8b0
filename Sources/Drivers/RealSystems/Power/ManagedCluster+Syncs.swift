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
        try follow(writes, of: load, at: struck, mapped: files.flatMap(\.mapped), power)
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
    private func follow(
        _ writes: BlackoutWrites, of load: any BlackoutLoad, at struck: [Int], mapped: [String], _ power: PowerSupply
    ) throws {
        let start = MonotonicClock.now()
        var trail = WriteTrail(writes, members: struck.count, after: power.state.value.evidence, seed: power.seed)
        var answerTimes: [UInt64] = []
        var patience = Patience(nanoseconds: 30 * power.stepNanoseconds, isCancelled: isCancelled)
        while !patience.isOver {
            let marks = try markFolders(of: struck, power)
            let kind = load.write()
            let rotation = trail.rotation(for: kind)
            let first = rotation ?? 0
            var turns = SyncTurns(
                order: Array(struck[first...] + struck[..<first]), stepNanoseconds: power.stepNanoseconds,
                answerNanoseconds: answerTimes.sorted().dropFirst(answerTimes.count / 2).first, at: MonotonicClock.now()
            )
            guard let step = try passSyncs(during: load, in: &turns, power, patience), step != .impossible else {
                break
            }
            if step == .underWay, power.blocksWrite(among: struck) { break }
            guard step == .written else { continue }
            answerTimes.append(MonotonicClock.now() - turns.latest)
            var changes: [Int: FolderImage.Changes] = [:]
            for (member, mark) in marks {
                changes[member] = power.image(of: member)?.changes(since: mark, mapped: mapped)
            }
            let write = FollowedWrite(
                kind: kind, rotation: rotation, changes, waiting: power.waitingMembers(among: struck))
            let timeShare = Double(MonotonicClock.now() - start) / Double(9 * power.stepNanoseconds)
            guard trail.goesOn(after: write, timeShare: timeShare) else { break }
            patience = Patience(nanoseconds: 30 * power.stepNanoseconds, isCancelled: isCancelled)
        }
        power.note(trail, at: struck)
        // Any further write to a file with O_DSYNC could save the last one.
        if !trail.testedDoubts.isEmpty, struck.contains(where: { power.image(of: $0)?.kept.isEmpty == false }) {
            for member in struck { send(SIGSTOP, to: member) }
        }
    }

    /// Lets the members catch up first, or their work on earlier writes would count for the next one.
    private func markFolders(of struck: [Int], _ power: PowerSupply) throws -> [Int: FolderImage.Mark] {
        for _ in 0..<4 {
            let waiting = power.waitingMembers(among: struck)
            if waiting.isEmpty { break }
            for member in waiting { try passSyncs(of: member, power) }
            Pause.milliseconds(2)
        }
        var marks: [Int: FolderImage.Mark] = [:]
        for member in struck { marks[member] = power.image(of: member)?.mark() }
        for mark in marks.values { mark.listing.awaitNextTick() }
        return marks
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
        image?.listing.awaitNextTick()
        power.state.update {
            $0.withholdings[member]?.image = image
            $0.withholdings[member]?.syncs.removeFirst(held.syncs.count)
        }
        for sync in held.syncs where !sync.call.release() {
            power.state.update { $0.withholdings[member]?.repeats[sync.call.facts.thread] = sync.call }
        }
    }
}
