import Glibc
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
    private var trials: [PlannedTrial]
    private let blocks: Int
    private let catalogue: SystemCatalogue
    private let environment: TrialEnvironment
    private let servers = KeptServers()

    /// The most nodes that run at the same time. With more, a block's clusters run one after the other.
    private static let mostNodes = 64
    /// A turn is at least this many times the 99.9th percentile of latency, so that its end cuts no long wait short.
    private static let latenciesPerTurn: UInt64 = 5
    /// The fewest operations that the average user must end in a block.
    private static let fewestRounds: UInt64 = 4

    /// A trial's part of a block, and the figures that its next block continues.
    private typealias Part = (seen: Observations, figures: LoadFigures?)

    init(_ trials: [PlannedTrial], blocks: Int, catalogue: SystemCatalogue, environment: TrialEnvironment) {
        self.trials = trials
        self.blocks = blocks
        self.catalogue = catalogue
        self.environment = environment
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
        var sums: [[Observations]] = trials.map { _ in [] }
        var earlier: [LoadFigures?] = trials.map { _ in nil }
        var (kept, discarded, isCutShort) = (0, 0, false)
        func record(at place: Int, isInterrupted: Bool) -> TrialRecord? {
            var series = Assessment.Series(of: rest.trials[place], firstTrial: trials[0].number)
            series.discarded = discarded
            series.isCutShort = isInterrupted
            return Assessment.record(of: sums[place], in: series)
        }
        while kept < blocks, !isCutShort, !rest.trials.isEmpty {
            let parts: [Part?]
            do {
                let latencies = sums.compactMap(\.last).flatMap(\.measured.operations).map(\.latency)
                parts = try rest.block(
                    kept, earlier, slowest: latencies.compactMap { $0.value(atPercentile: 99.9) }.max() ?? 0)
            } catch {
                let failure = (rest.trials[error.place], error.error)
                outcome.failures.append(failure)
                isCutShort = !goesOn(after: failure) || rest.trials.count == 1
                if isCutShort { break }
                // The others repeat the block. Of this trial only a violation is worth keeping.
                if let own = record(at: error.place, isInterrupted: true), own.verdict.isViolated {
                    outcome.records.append(own)
                }
                _ = (rest.trials.remove(at: error.place), sums.remove(at: error.place), earlier.remove(at: error.place))
                continue
            }
            isCutShort = environment.interruption.isRequested
            if !isCutShort, kept == 0, Self.areTooSlow(parts.compactMap { $0?.seen }) {
                return rest.oneByOne(after: outcome)
            }
            if !isCutShort, discarded < max(1, blocks / 4),
                Self.isWorthRepeating(parts.map { $0?.seen }, after: sums.map(\.last))
            {
                discarded += 1
                continue
            }
            for case (let place, let part?) in parts.enumerated() {
                sums[place].append(part.seen)
                earlier[place] = part.figures
            }
            kept += 1
        }
        outcome.records += rest.trials.indices.compactMap { record(at: $0, isInterrupted: isCutShort) }
        return outcome
    }

    /// Whether the other trials go on after a failure.
    private func goesOn(after failure: TrialFailures.Failure) -> Bool {
        outlastsFailures && TrialFailures.isOwn(failure)
    }

    /// Whether users took so long for an operation that a block can't measure it. A block that shows a defect is kept
    /// anyway.
    static func areTooSlow(_ firstBlock: [Observations]) -> Bool {
        guard !firstBlock.contains(where: \.showsDefect) else { return false }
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
        for trial in trials where !environment.interruption.isRequested {
            do {
                guard var seen = try catalogue.resolve(trial).run(trial, in: environment) else { break }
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
    static func isWorthRepeating(_ parts: [Observations?], after previous: [Observations?]) -> Bool {
        let isDisturbed = zip(parts, previous).contains { $0?.isDisturbed(after: $1) == true }
        return isDisturbed && !zip(parts, previous).contains { $0?.showsFailure(after: $1) == true }
    }

    /// - Parameter slowest: the highest 99.9th percentile of latency in the earlier blocks.
    private func block(
        _ number: Int, _ earlier: [LoadFigures?], slowest: UInt64
    ) throws(TurnTaking.Failure) -> [Part?] {
        let members = trials.indices.map { member($0, inBlock: number, earlier[$0]) }
        let shortest = trials.map(\.shortestTurnNanoseconds) + [Self.latenciesPerTurn * slowest]
        let turns = TurnTaking(
            catalogue: catalogue, turnNanoseconds: max(TurnTaking.usualTurnNanoseconds, shortest.max() ?? 0),
            seed: trials[0].seed &+ UInt64(number))
        // Loads on the same external servers may share data, such as a bank's accounts, and would spoil each other's verdicts.
        if trials[0].subject.startsNodes, fitTogether() {
            return try turns.measure(members, environment.interruption).map { $0.map { ($0.seen, $0.figures) } }
        }
        var parts: [Part?] = trials.map { _ in nil }
        for place in BlockOrder(of: trials.count, seed: trials[0].seed).order(ofBlock: number) {
            do {
                parts[place] = try alone(members[place], turns)
            } catch {
                throw TurnTaking.Failure(place: place, error: (error as? TurnTaking.Failure)?.error ?? error)
            }
        }
        return parts
    }

    private func alone(_ member: TurnTaking.Member, _ turns: TurnTaking) throws -> Part? {
        guard TurnTaking.canTake(member.plan) else {
            return try catalogue.resolve(member.plan).run(member.plan, in: member.environment).map { ($0, nil) }
        }
        var whole = turns
        whole.turnNanoseconds = member.plan.windowNanoseconds
        return try whole.measure([member], environment.interruption)[0].map { ($0.seen, $0.figures) }
    }

    /// A trial with its share of the window and of the warm-up.
    private func member(_ place: Int, inBlock number: Int, _ figures: LoadFigures?) -> TurnTaking.Member {
        var member = TurnTaking.Member(plan: trials[place], environment: environment)
        member.figures = figures
        member.environment.kept = servers
        member.plan.windowNanoseconds = trials[place].windowNanoseconds.part(number, of: blocks)
        // A server that runs elsewhere stays up, so it needs its whole warm-up before the first block.
        if !member.plan.subject.sharesServers || number > 0 { member.plan.warmUpNanoseconds /= UInt64(blocks) }
        // A placement's balance belongs to its seed.
        if member.plan.subject.hasUsers {
            member.plan.seed &+= UInt64(number) &* 0xD1B5_4A32_D192_ED03
            member.plan.workload.seed = member.plan.seed
        }
        member.environment.isLaterBlock = number > 0
        if place > 0 { member.environment.live = nil }
        member.environment.mostRecords = environment.mostRecords ?? HistoryBound.room(for: member.plan) / trials.count
        return member
    }

    /// Whether all clusters can run at once. Raises this process's limit of open files if they need that.
    private func fitTogether() -> Bool {
        let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
        var limit = rlimit()
        guard trials.reduce(0, { $0 + $1.nodes }) <= Self.mostNodes, getrlimit(resource, &limit) == 0 else {
            return false
        }
        // Nodes in this process have the other end of each connection, and their links and logs.
        let files = rlim_t(trials.reduce(64) { $0 + $1.nodes * (2 * $1.clients + 2 * $1.nodes + 16) })
        guard files > limit.rlim_cur else { return true }
        limit.rlim_cur = files
        return setrlimit(resource, &limit) == 0
    }
}
