import Deployments
import Glibc
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records

// The first part of a loss of power, in which each sync advances its member's image and then passes.
extension ManagedCluster {
    private static let longestStall = UInt64.seconds(5)

    /// - Returns: the members' files, and whether they should die at once.
    func takeImagesAndPassSyncs(of struck: [Int], _ power: PowerSupply, _ stakes: PowerStakes) throws
        -> (files: [WritableFiles], isAtOnce: Bool)
    {
        power.state.update {
            if stakes.role == .sampled { $0.isSampled = true }
            if stakes.role.followsWindow { $0.evidence.isRepeated = true }
            if stakes.role == .plain { $0.plainLosses += 1 }
            if stakes.role == .stalled { $0.hasStalledLoss = true }
        }
        let elapsed = MonotonicClock.now() - power.state.value.loadStart
        if stakes.role.followsWindow { power.gate.update { $0.moments.endWindow(after: elapsed) } }
        let isBlackout = members.with { all in all.indices.allSatisfy { struck.contains($0) || all[$0].groups.isEmpty }
        }
        defer { power.gate.update { $0.isDisturbed = !isBlackout } }
        if stakes.role.comesUnderLoad { return (try takeImagesAtGate(of: struck, power, as: stakes.role), true) }
        if stakes.role == .stalled { return (try takeImagesAndStallWrite(of: struck, power, stakes.load), true) }
        guard isBlackout, let load = stakes.load, var writes = load.holdUsers() else {
            let files = try takeImages(of: struck, power)
            try passSyncsOfLoad(of: struck, power)
            return (files, false)
        }
        var isAtOnce = false
        defer { if !isAtOnce { load.releaseUsers() } }
        let earlier = power.state.value.evidence
        if earlier.losses == 0 { writes.earlier = load.write(.brief, isCancelled: isCancelled) }
        let files = try takeImages(of: struck, power)
        var follower = WriteFollower(
            cluster: self, power: power, load: load, struck: struck, mapped: files.flatMap(\.mapped),
            sparesGaps: [.planned, .sampled].contains(stakes.role) && earlier.losses == 0)
        let laggard = power.dueLaggard
        let trail = try follower.follow(writes, leavingBehind: laggard)
        power.state.update { $0.laggards.seen.formUnion(follower.laggards) }
        if !follower.laggards.isEmpty { power.gate.update { $0.moments.hasLaggards = true } }
        if let laggard, trail.cutGaps.isEmpty, trail.lateFile == nil {
            power.state.update { $0.laggards.note(follower.laggardOutcome, of: laggard) }
            isAtOnce = stakes.role == .further
            return (files, isAtOnce)
        }
        // A gap tests only the recovery. More writes would be left in doubt, and a bank can't tell many apart.
        isAtOnce = stakes.role == .further && !trail.cutGaps.isEmpty
        power.note(trail, at: struck)
        if writes.hasWitnesses, !isAtOnce {
            witnessWrites(of: load, power, slowestAnswer: follower.answerTimes.max() ?? 0)
        }
        return (files, isAtOnce)
    }

    /// Lets one write wait for its sync until its client gives up. A long row of writes comes first.
    private func takeImagesAndStallWrite(of struck: [Int], _ power: PowerSupply, _ load: (any BlackoutLoad)?) throws
        -> [WritableFiles]
    {
        guard let load, load.holdUsers() != nil else { return try takeImages(of: struck, power) }
        let row = WriteRow.long(after: power.gate.value.moments.windowNanoseconds ?? 0)
        power.countUnsynced(load.write(row, isCancelled: isCancelled))
        let files = try takeImages(of: struck, power)
        _ = load.write(.leading)
        wait(min(power.timeoutNanoseconds, Self.longestStall)) { load.writeProgress?.awaitsFirstAnswer != true }
        return files
    }

    func wait(_ nanoseconds: UInt64, until isDone: () -> Bool = { false }) {
        let patience = Patience(nanoseconds: nanoseconds, isCancelled: isCancelled)
        while !patience.isOver, !isDone() { Pause.milliseconds(5) }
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

    func passSyncs(of member: Int, _ power: PowerSupply) throws {
        try imageSyncs(of: member, power) {
            for call in power.takeImagedSyncs(of: member) where !call.release() {
                power.state.update { $0.withholdings[member]?.repeats[call.facts.thread] = call }
            }
        }
    }

    /// Puts the data of the syncs that wait into the image. A sync promises nothing for what is written after its call.
    func imageSyncs(of member: Int, _ power: PowerSupply, whileStopped then: () -> Void = {}) throws {
        let processes = try awaitStandstill(of: member)
        defer { for process in processes { Glibc.kill(process, SIGCONT) } }
        guard let held = power.state.value.withholdings[member] else { return }
        let image = try held.image?.advanced(by: held.syncs.reduce(SyncedData()) { $0.union($1.data) })
        try image?.truncateFiles(as: power.ledgers[member].value)
        image?.listing.awaitNextTick()
        power.state.update {
            $0.withholdings[member]?.image = image
            $0.withholdings[member]?.syncs.removeFirst(held.syncs.count)
            $0.withholdings[member]?.imaged += held.syncs.map(\.call)
        }
        then()
    }
}
