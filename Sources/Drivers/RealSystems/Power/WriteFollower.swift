import Deployments
import Glibc
import LoadGeneration
import LoopbackRuntime
import Measurement

/// Lets the load make one write after the other, and passes the syncs that come before each answer.
struct WriteFollower {
    private typealias Marks = [Int: FolderImage.Mark]

    /// Ends the trail within a write, at a moment that may show a wrong order of syncs.
    private struct LateSync: Error {
        let path: String
    }

    /// Ends the trail within a write or a batch, in gaps that are still to be tested.
    private struct Cut: Error {
        let gaps: Set<SyncGap>
    }

    let cluster: ManagedCluster
    let power: PowerSupply
    let load: any BlackoutLoad
    let struck: [Int]
    /// The files that the members can write to through their memory.
    let mapped: [String]
    /// Whether the trail only notes the first gap that it meets. The only loss of a trial tests more at an answer.
    let sparesGaps: Bool
    var sparedGaps: Set<SyncGap> = []
    /// By member, the files of the latest syncs that have passed.
    var latestFiles: [Int: Set<String>] = [:]
    /// For each write, the time from its last sync to its answer.
    var answerTimes: [UInt64] = []
    /// When the latest answer was seen, in nanoseconds since 1970.
    var answeredAt = 0
    /// For each write that has changed a file with `O_DSYNC`, that file.
    var unheldFiles: [String] = []
    /// The latest single write, if no disk had its marker.
    var unfound: (kind: Int, markers: [String])?
    /// Whether the members may still work on earlier writes, whose syncs would look like the next one's.
    var hasBacklog = true

    /// The members without whose sync several others have had a single write answered: any such write, and the latest.
    var laggards: Set<Int> = []
    var latestLaggards: Set<Int> = []
    var laggardOutcome = Laggards.Outcome.unanswered

    /// - Parameter laggard: a member that should lack the last write. The trail then stays empty.
    mutating func follow(_ writes: BlackoutWrites, leavingBehind laggard: Int?) throws -> WriteTrail {
        var trail = WriteTrail(writes, members: struck.count, after: power.state.value.evidence, seed: power.seed)
        guard cluster.members.with({ all in struck.contains { !all[$0].isPaused } }) else { return trail }
        do {
            if let laggard {
                laggardOutcome = try leave(behind: laggard, &trail)
            } else {
                try follow(&trail)
            }
        } catch let late as LateSync {
            trail.lateFile = late.path
        } catch let cut as Cut {
            trail.cutGaps = cut.gaps
        }
        trail.sparedGaps = sparedGaps
        if 2 * unheldFiles.count > trail.count { power.state.update { $0.unheldLog = unheldFiles.last } }
        return trail
    }

    private mutating func follow(_ trail: inout WriteTrail) throws {
        var start = MonotonicClock.now()
        var savedWrites = 0
        while savedWrites < 3, var write = try followOne(in: &trail) {
            let time = MonotonicClock.now() - min(MonotonicClock.now(), start)
            let timeShare = Double(time) / Double(9 * power.stepNanoseconds)
            if trail.goesOn(after: write, timeShare: timeShare) {
                guard let (role, rotation) = trail.takeBatch() else { continue }
                let batchStart = MonotonicClock.now()
                let last = try followBatch(role, rotation: rotation, in: &trail)
                // A batch must not take the time of many single writes.
                start += min(3 * (MonotonicClock.now() - batchStart) / 4, 4 * power.stepNanoseconds)
                guard let last else { continue }
                write = last
            }
            if trail.testedDoubts.isEmpty || stopsInTime(after: write) { break }
            trail.reopen()
            savedWrites += 1
        }
    }

    /// It gives up after some writes, since the member may be a leader by now.
    private mutating func leave(behind member: Int, _ trail: inout WriteTrail) throws -> Laggards.Outcome {
        guard let place = struck.firstIndex(of: member) else { return .unanswered }
        // The first write shows how long an answer takes.
        for count in 0..<8 {
            guard try followOne(in: &trail, from: (place + 1) % struck.count) != nil else { return .unanswered }
            if count > 0, latestLaggards.contains(member) { return .behind(latestLaggards) }
        }
        return .needed
    }

    private mutating func pass(_ member: Int) throws {
        let state = power.state.value
        if state.evidence.lateFile == nil, let path = state.withholdings[member]?.lateFile {
            throw LateSync(path: path)
        }
        let files = state.withholdings[member]?.waitingFiles ?? []
        try meet(state.evidence.gaps.openGaps(from: latestFiles[member] ?? [], to: files))
        latestFiles[member] = files
        try cluster.passSyncs(of: member, power)
    }

    private var seeksGaps: Bool { sparedGaps.isEmpty && !power.state.value.evidence.isAnswerDue }

    private mutating func meet(_ gaps: Set<SyncGap>) throws {
        guard !gaps.isEmpty, seeksGaps else { return }
        guard sparesGaps else { throw Cut(gaps: gaps) }
        sparedGaps = gaps
    }

    /// Stops members that have files with `O_DSYNC`, since any further write to one could save the last write.
    ///
    /// - Returns: false if that has happened already. The members then go on.
    private func stopsInTime(after write: FollowedWrite) -> Bool {
        guard struck.contains(where: { power.image(of: $0)?.kept.isEmpty == false }) else { return true }
        for member in struck { cluster.send(SIGSTOP, to: member) }
        let images = Set(write.synced.map(\.member)).compactMap(power.image)
        guard images.contains(where: { $0.hasKeptWrite(after: answeredAt) }) else { return true }
        for member in struck { cluster.resumeUnlessPaused(member) }
        return false
    }

    /// Nil if no write is answered in time.
    ///
    /// - Parameter first: the position of the member that syncs first, unless the trail is to choose it.
    private mutating func followOne(in trail: inout WriteTrail, from first: Int? = nil) throws -> FollowedWrite? {
        let patience = patience(steps: 30)
        while !patience.isOver {
            try letCatchUp()
            let marks = markFolders()
            let asked = load.write(.alone)
            let kind = asked ?? 0
            let rotation = first ?? trail.rotation(for: kind)
            var turns = turns(from: rotation ?? 0)
            guard let progress = try passSyncs(of: asked, in: &turns, trail.gaps, patience), !progress.isImpossible
            else { return nil }
            if progress.open > 0, power.blocksWrite(among: struck) { return nil }
            hasBacklog = progress.answers == 0
            guard progress.answers > 0 else { continue }
            answerTimes.append(MonotonicClock.now() - turns.latest)
            answeredAt = SyncLedger.now
            let changes = changes(since: marks)
            if let path = changes.values.compactMap(\.keptFile).min() { unheldFiles.append(path) }
            let answered = write(kind: kind, rotation: rotation, changes, seeking: progress.markers)
            if let unfound,
                !write(kind: kind, rotation: rotation, changes, seeking: unfound.markers).holders.contains([])
            {
                trail.bufferedKinds.insert(unfound.kind)
            }
            unfound = answered.holders.contains([]) ? (kind, progress.markers) : nil
            latestLaggards = answered.syncedMembers > 1 ? Set(struck).subtracting(answered.synced.map(\.member)) : []
            laggards.formUnion(latestLaggards)
            return answered
        }
        return nil
    }

    /// Returns the state of the disks if the trail ends with these writes.
    private mutating func followBatch(_ role: BlackoutRole, rotation: Int, in trail: inout WriteTrail) throws
        -> FollowedWrite?
    {
        try letCatchUp()
        defer { hasBacklog = true }
        let earlier = markFolders()
        guard let marks = try beginBatch(role) else {
            guard load.writeProgress?.answers == 1 else { return nil }
            // No sync has passed, so the leading write is the one to test.
            answeredAt = SyncLedger.now
            let leading = write(kind: 0, rotation: rotation, changes(since: earlier))
            return trail.goesOn(after: leading, timeShare: 0) ? nil : leading
        }
        var turns = turns(from: rotation)
        // A member may confirm a whole batch when it has synced only a part.
        if role.count > 1 { turns.syncsPerTurn = 1 }
        let halfTime = Patience(nanoseconds: min(15 * power.stepNanoseconds, power.timeoutNanoseconds / 2)) { false }
        let patience = patience(steps: 30)
        var seen = 0
        var seenMarkers = 0
        while let progress = try passSyncs(of: FollowedWrite.batchKind, in: &turns, beyond: seen, trail.gaps, patience),
            progress.answers > 0
        {
            guard progress.answers > seen else {
                return try endBatch(since: marks, rotation: rotation, progress, in: &trail)
            }
            answeredAt = SyncLedger.now
            turns.noteAnswer(at: MonotonicClock.now())
            let markers = trail.batches.followsMarkers ? Array(progress.markers.dropFirst(seenMarkers)) : []
            let disks = write(
                kind: FollowedWrite.batchKind, rotation: rotation, changes(since: marks), seeking: markers)
            guard trail.goesOn(inBatch: disks, progress, isFirst: seen == 0, isSlow: halfTime.isOver) else {
                return disks
            }
            seen = progress.answers
            seenMarkers = progress.markers.count
        }
        return nil
    }

    private mutating func endBatch(
        since marks: Marks, rotation: Int, _ progress: BlackoutProgress, in trail: inout WriteTrail
    )
        throws -> FollowedWrite?
    {
        // A member may be about to write the rest, or to sync if the answers didn't need it.
        Pause.milliseconds(3)
        let grace = patience(steps: struck.count > 1 ? 2 : 0)
        var last = write(kind: FollowedWrite.batchKind, rotation: rotation, changes(since: marks))
        while !trail.batches.singles.abandonedLogs(of: last).isEmpty, !grace.isOver {
            Pause.milliseconds(5)
            last = write(kind: FollowedWrite.batchKind, rotation: rotation, changes(since: marks))
        }
        guard trail.goesOn(afterBatch: last, progress) else { return last }
        try letCatchUp(rounds: trail.writes.widest)
        return nil
    }

    /// Sends writes during the sync of another one. A wrong group commit takes that sync for all.
    ///
    /// - Returns: the folders before them; nil if the leading write doesn't wait for a sync.
    private func beginBatch(_ role: BlackoutRole) throws -> Marks? {
        _ = load.write(.leading)
        let moment = power.stepNanoseconds / 5 + 2 * (usualAnswerTime ?? 0)
        wait(upTo: 10 * power.stepNanoseconds) { !power.waitingMembers(among: struck).isEmpty }
        wait(upTo: moment) { power.waitingMembers(among: struck) == struck }
        let waiting = power.waitingMembers(among: struck)
        guard !waiting.isEmpty, load.writeProgress?.awaitsFirstAnswer == true else { return nil }
        for member in waiting { try cluster.imageSyncs(of: member, power) }
        let marks = markFolders()
        _ = load.write(role)
        wait(upTo: 3 * moment) { hasWritten(since: marks) }
        wait(upTo: moment / 2)
        for call in struck.flatMap(power.takeImagedSyncs) { call.release() }
        wait(upTo: moment)
        return marks
    }

    private func hasWritten(since marks: Marks) -> Bool {
        marks.allSatisfy { member, mark in
            power.image(of: member)?.changes(since: mark, mapped: []).left.isEmpty == false
        }
    }

    private var usualAnswerTime: UInt64? { answerTimes.sorted().dropFirst(answerTimes.count / 2).first }

    private func patience(steps: UInt64) -> Patience {
        Patience(nanoseconds: steps * power.stepNanoseconds, isCancelled: cluster.isCancelled)
    }

    private func turns(from first: Int) -> SyncTurns {
        SyncTurns(
            order: Array(struck[first...] + struck[..<first]), stepNanoseconds: power.stepNanoseconds,
            answerNanoseconds: usualAnswerTime, at: MonotonicClock.now())
    }

    /// The wait also ends with the latest write.
    private func wait(upTo nanoseconds: UInt64, until isDone: () -> Bool = { false }) {
        let patience = Patience(nanoseconds: nanoseconds, isCancelled: cluster.isCancelled)
        while !patience.isOver, !isDone(), load.writeProgress?.awaitsFirstAnswer == true { Pause.milliseconds(1) }
    }

    /// The members' work on earlier writes must not count for the next one.
    private mutating func letCatchUp(rounds: Int = 4) throws {
        for _ in 0..<rounds {
            let waiting = power.waitingMembers(among: struck)
            if waiting.isEmpty { break }
            for member in waiting { try pass(member) }
            Pause.milliseconds(2)
        }
    }

    private func markFolders() -> Marks {
        var marks: Marks = [:]
        for member in struck { marks[member] = power.image(of: member)?.mark() }
        for mark in marks.values { mark.listing.awaitNextTick() }
        return marks
    }

    private func changes(since marks: Marks) -> [Int: FolderImage.Changes] {
        var changes: [Int: FolderImage.Changes] = [:]
        for (member, mark) in marks { changes[member] = power.image(of: member)?.changes(since: mark, mapped: mapped) }
        return changes
    }

    private func write(kind: Int, rotation: Int?, _ changes: [Int: FolderImage.Changes], seeking markers: [String] = [])
        -> FollowedWrite
    {
        let waiting = power.waitingMembers(among: struck)
        var searched = changes
        for (member, own) in changes {
            searched[member]?.markers = power.image(of: member)?.find(markers, in: own.synced) ?? []
        }
        return FollowedWrite(kind: kind, rotation: rotation, searched, waiting: waiting, markers: markers)
    }

    /// Returns at a further answer, when all writes have ended, or when nothing has happened for long, as at a paused member.
    ///
    /// - Parameter kind: nil if the requests are no writes, and so have no gaps.
    private mutating func passSyncs(
        of kind: Int?, in turns: inout SyncTurns, beyond answers: Int = 0, _ gaps: SyncGaps, _ patience: Patience
    ) throws -> BlackoutProgress? {
        var passed: PassedSyncs = []
        var earlier = load.writeProgress
        while !patience.isOver, !turns.isIdle(at: MonotonicClock.now()) {
            Pause.milliseconds(1)
            // In this order, a sync that follows the answer isn't passed.
            let waiting = power.waitingFiles(among: struck)
            guard let progress = load.writeProgress else { return nil }
            guard progress.open > 0, progress.answers == answers else { return progress }
            // The syncs so far may have been those of a write that has failed.
            if progress.open != earlier?.open || progress.replacements != earlier?.replacements { passed = [] }
            earlier = progress
            var open: [Int: Set<SyncGap>] = [:]
            if let kind, !hasBacklog, seeksGaps {
                for (member, files) in waiting {
                    open[member] = gaps.openGaps(in: kind, after: passed, before: (member, files))
                }
            }
            let allowed = waiting.keys.sorted().filter { open[$0, default: []].isEmpty }
            if allowed.isEmpty, !waiting.isEmpty, MonotonicClock.now() > turns.latest + stallNanoseconds {
                try meet(Set(open.values.joined()))
            }
            guard let member = turns.next(among: allowed, at: MonotonicClock.now()) else { continue }
            try pass(member)
            turns.notePass(of: member, at: MonotonicClock.now())
            passed.append((member, waiting[member] ?? []))
        }
        return load.writeProgress
    }

    /// The time after a sync in which an answer would have come, if it needed no other.
    private var stallNanoseconds: UInt64 {
        power.stepNanoseconds + 4 * min(usualAnswerTime ?? 0, power.stepNanoseconds)
    }
}
