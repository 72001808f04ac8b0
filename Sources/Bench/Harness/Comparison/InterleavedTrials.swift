import LoadGeneration
import ProtocolKit
import Records

/// Measures the trials of an ``Interleaving``, block by block, and makes one record of each.
///
/// Every block starts all trials anew, so the blocks show what differs from one start of the processes to the next. Only
/// ``KeptServers`` stay up.
/// Within a block, trials with servers take short turns, and the others run one after the other in random order.
struct InterleavedTrials {
    /// Whether the others go on after a trial whose own servers have failed.
    var outlastsFailures = false
    /// Nil to end after the planned blocks.
    var goal: PrecisionGoal?
    /// Whether the figures are held against thresholds. Any block may be the one that fails them, so all are kept.
    var hasThresholds = true
    /// A trial, and what its blocks have given so far.
    private struct Entrant {
        let plan: PlannedTrial
        var seen: [Observations] = []
        var figures: LoadFigures?

        var throughputs: [Double] { seen.indices.map { seen[$0].throughput(after: $0 > 0 ? seen[$0 - 1] : nil) } }
    }

    private var entrants: [Entrant]
    private let blocks: Int
    private let scheduler: BlockScheduler
    private let servers = KeptServers(ifSlowerThan: .seconds(5))

    private var environment: TrialEnvironment { scheduler.environment }

    /// A turn is at least this many times the 99.9th percentile of latency, so that its end cuts no long wait short.
    private static let latenciesPerTurn: UInt64 = 5
    /// The fewest operations that the average user must end in a block.
    private static let fewestRounds: UInt64 = 4

    private typealias Part = BlockScheduler.Part

    init(_ trials: [PlannedTrial], blocks: Int, on scheduler: BlockScheduler) {
        self.blocks = blocks
        self.scheduler = scheduler
        entrants = trials.map { Entrant(plan: $0) }
    }

    /// The trials' records, and the failures among them.
    struct Outcome {
        /// A record for each trial that has measured something, in order. One that was cut short is marked as interrupted.
        var records: [TrialRecord] = []
        var failures: [TrialFailures.Failure] = []
    }

    /// Runs the trials on the calling thread. Up to a quarter as many blocks again replace disturbed ones.
    func run() -> Outcome {
        defer { servers.release() }
        var (rest, outcome) = (self, Outcome())
        var (kept, discarded, isCutShort) = (0, 0, false)
        func record(at place: Int, isInterrupted: Bool) -> TrialRecord? {
            var series = Assessment.Series(of: rest.entrants[place].plan, firstTrial: entrants[0].plan.number)
            series.discarded = discarded
            series.isCutShort = isInterrupted
            return Assessment.record(of: rest.entrants[place].seen, in: series)
        }
        while kept < blocks || rest.needsBlock(after: kept), !isCutShort, !rest.entrants.isEmpty {
            let parts: [Part?]
            do {
                parts = try rest.block(kept)
            } catch {
                let failure = (rest.entrants[error.place].plan, error.error)
                outcome.failures.append(failure)
                isCutShort = !goesOn(after: failure) || rest.entrants.count == 1
                if isCutShort { break }
                // The others repeat the block. Of this trial only a violation is worth keeping.
                if let own = record(at: error.place, isInterrupted: true), own.verdict.isViolated {
                    outcome.records.append(own)
                }
                rest.entrants.remove(at: error.place)
                continue
            }
            isCutShort = environment.interruption.isRequested
            if !isCutShort, kept == 0, goal == nil, Self.areTooSlow(parts.compactMap { $0?.seen }) {
                return rest.oneByOne(after: outcome)
            }
            if !isCutShort, discarded < max(1, max(blocks, kept) / 4),
                Self.isWorthRepeating(
                    parts.map { $0?.seen }, after: rest.entrants.map(\.seen.last), hasThresholds: hasThresholds)
            {
                discarded += 1
                continue
            }
            for case (let place, let part?) in parts.enumerated() {
                rest.entrants[place].seen.append(part.seen)
                rest.entrants[place].figures = part.figures
            }
            kept += 1
        }
        if !isCutShort { rest.noteMissedGoals() }
        outcome.records += rest.entrants.indices.compactMap { record(at: $0, isInterrupted: isCutShort) }
        return outcome
    }

    private func needsBlock(after count: Int) -> Bool {
        guard let goal, count < goal.mostWindows * blocks else { return false }
        return entrants.contains { !goal.isMet(by: $0.throughputs) && $0.seen.last?.showsDefect != true }
    }

    private mutating func noteMissedGoals() {
        guard let goal else { return }
        for (place, entrant) in entrants.enumerated()
        where entrant.seen.count >= goal.mostWindows * blocks && !goal.isMet(by: entrant.throughputs) {
            entrants[place].seen[0].notes.append(
                "the throughput of \(entrant.plan.variant) varied too much for ±\(MetricText.number(goal.share * 100)) % in \(entrant.seen.count) blocks"
            )
        }
    }

    /// Whether the other trials go on after a failure.
    private func goesOn(after failure: TrialFailures.Failure) -> Bool {
        outlastsFailures && TrialFailures.isOwn(failure)
    }

    /// Whether users took so long for an operation that a block can't measure it. A block that shows a defect or an
    /// error is kept anyway.
    static func areTooSlow(_ firstBlock: [Observations]) -> Bool {
        let hasErrors = firstBlock.map(\.measured.arrivals).contains { $0.failed > 0 || $0.timedOut > 0 }
        guard !hasErrors, !firstBlock.contains(where: \.showsDefect) else { return false }
        return firstBlock.map(\.measured).contains { own in
            let ended = own.operations.filter(\.addsToThroughput).reduce(0) {
                $0 + ($1.completedInWindow ?? $1.completed)
            }
            return TurnTaking.canTake(own.plan) && ended < fewestRounds * UInt64(own.plan.clients * own.plan.inFlight)
        }
    }

    /// Measures each trial in one piece.
    private func oneByOne(after earlier: Outcome) -> Outcome {
        servers.release()
        var outcome = earlier
        for trial in entrants.map(\.plan) where !environment.interruption.isRequested {
            do {
                guard var seen = try scheduler.observe(scheduler.member(trial)) else { break }
                seen.notes.append(
                    "operations took too long to be measured in turns, so no winner is named; use a longer --duration")
                outcome.records.append(Assessment.record(of: seen))
            } catch {
                outcome.failures.append((trial, error))
                guard goesOn(after: (trial, error)) else { break }
            }
        }
        return outcome
    }

    /// Whether the machine disturbed a block, and the block shows no failure that discarding it would hide.
    static func isWorthRepeating(_ parts: [Observations?], after previous: [Observations?], hasThresholds: Bool = false)
        -> Bool
    {
        guard !hasThresholds else { return false }
        let isDisturbed = zip(parts, previous).contains { $0?.isDisturbed(after: $1) == true }
        return isDisturbed && !zip(parts, previous).contains { $0?.showsFailure(after: $1) == true }
    }

    private func block(_ number: Int) throws(BlockScheduler.Failure) -> [Part?] {
        var members: [BlockScheduler.Member] = []
        for place in entrants.indices {
            do {
                members.append(try member(place, inBlock: number))
            } catch {
                throw BlockScheduler.Failure(place: place, error: error)
            }
        }
        let operations = entrants.compactMap(\.seen.last).flatMap(\.measured.operations)
        let slowest = operations.compactMap { $0.latency.value(atPercentile: 99.9) }.max() ?? 0
        let shortest = entrants.map(\.plan.shortestTurnNanoseconds).max() ?? 0
        let seed = entrants[0].plan.seed
        let turns = TurnTaking(
            turnNanoseconds: max(TurnTaking.usualTurnNanoseconds, shortest, Self.latenciesPerTurn * slowest),
            seed: seed &+ UInt64(number))
        let order = BlockOrder(of: entrants.count, seed: seed).order(ofBlock: number)
        return try scheduler.measure(members, in: turns, order: order)
    }

    /// A trial with its share of the window and of the warm-up.
    private func member(_ place: Int, inBlock number: Int) throws -> BlockScheduler.Member {
        let entrant = entrants[place]
        var member = try scheduler.member(entrant.plan)
        member.figures = entrant.figures
        // Blocks on the same servers add no precision.
        member.environment.kept = goal == nil ? servers : nil
        member.plan.windowNanoseconds = entrant.plan.windowNanoseconds.part(number % blocks, of: blocks)
        // Other people's programs may take long to warm up, so they get the whole warm-up after each start.
        let isCold =
            entrant.plan.subject.sharesServers
            ? number == 0 : member.system.outside != nil && entrant.seen.last?.servers?.staysUp != true
        if !isCold { member.plan.warmUpNanoseconds /= UInt64(blocks) }
        // A placement's balance belongs to its seed.
        if member.plan.subject.hasUsers {
            member.plan.seed &+= UInt64(number) &* 0xD1B5_4A32_D192_ED03
            member.plan.workload.seed = member.plan.seed
        }
        member.environment.isLaterBlock = number > 0
        if place > 0 { member.environment.live = nil }
        member.environment.mostRecords = environment.mostRecords ?? HistoryBound.room(for: member.plan) / entrants.count
        return member
    }

}
