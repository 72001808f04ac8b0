import Dispatch
import Foundation
import LoadGeneration
import ProtocolKit
import Records
import Synchronization
import Workload

/// Trials that are measured at the same time, turn by turn: all their clusters are up, and the load moves from one to
/// the next every fraction of a second. So disturbances of the machine affect all of them equally, and differences
/// between their figures come from the systems themselves.
package struct TurnTaking: Sendable {
    typealias Member = BlockScheduler.Member
    typealias Failure = BlockScheduler.Failure

    /// The approximate length of a turn's window. Each member's total window is divided into equal turns.
    package var turnNanoseconds: UInt64
    package var seed: UInt64
    /// Called after each round with its number, from 1.
    var onRound: (@Sendable (Int) -> Void)?

    /// The default length of a turn.
    ///
    /// Longer turns make a pair noisier. But a turn should be long compared with background work, such as writing a
    /// snapshot. Work that outlasts a turn slows the next trial.
    package static let usualTurnNanoseconds: UInt64 = 50_000_000

    /// The ramp-up before a turn's window is the turn's length divided by this, at most ``longestRunUp``. It lets the
    /// load reach its full rate.
    static let runUpShare: UInt64 = 5
    private static let longestRunUp: UInt64 = 20_000_000

    package init(turnNanoseconds: UInt64 = Self.usualTurnNanoseconds, seed: UInt64) {
        precondition(turnNanoseconds > 0, "a turn has a length")
        self.turnNanoseconds = turnNanoseconds
        self.seed = seed
    }

    /// Whether a trial can be measured in turns: it needs servers and a steady load.
    package static func canTake(_ trial: PlannedTrial) -> Bool {
        trial.subject.hasConnections && trial.canRest
    }

    /// How many turns a trial's window is divided into.
    package func turns(of trial: PlannedTrial) -> Int {
        max(1, Int((Double(trial.windowNanoseconds) / Double(turnNanoseconds)).rounded()))
    }

    /// Runs the trials, driving the load from the calling thread. The clusters start and stop concurrently. Each
    /// trial's first turn is its warm-up; the others run in rounds of randomised order (``BlockOrder``).
    ///
    /// - Returns: a part for each, or nil for those that were stopped before they had measured anything.
    func measure(_ members: [Member], _ interruption: Interruption) throws(Failure) -> [BlockScheduler.Part?] {
        guard let first = members.first else { return [] }
        let turns = turns(of: first.plan)
        guard !interruption.isRequested else { return members.map { _ in nil } }
        let held: [ClusterTrial]
        do throws(Failure) {
            held = try atOnce(members.count) { place in try hold(members[place], turns: members.count > 1 ? turns : nil)
            }
        } catch {
            // A requested stop isn't a failure.
            if interruption.isRequested { return members.map { _ in nil } }
            throw error
        }
        defer { _ = atOnce(members.count) { held[$0].stop() } }
        func take(_ place: Int, _ turn: LoadTurn) throws(Failure) -> Bool {
            try Self.at(place) { try held[place].take(turn) }
        }
        for (place, member) in members.enumerated() where member.plan.warmUpNanoseconds > 0 {
            let warmUp = LoadTurn(
                warmUpNanoseconds: member.plan.warmUpNanoseconds, windowNanoseconds: 0, seed: member.plan.seed)
            _ = try take(place, warmUp)
        }
        let order = BlockOrder(of: members.count, seed: seed)
        var phases = SeededGenerator(seed: seed).split(0x7275_6E2D_7570)
        var haveMeasured = members.map { _ in false }
        for round in 0..<turns {
            for place in order.order(ofBlock: round) {
                let plan = members[place].plan
                let window = plan.windowNanoseconds.part(round, of: turns)
                let runUp =
                    plan.isClosedLoop
                    ? Self.runUp(window, round: held[place].roundNanoseconds, phase: phases.unitInterval())
                    : Self.runUp(window)
                let turn = LoadTurn(
                    warmUpNanoseconds: runUp, windowNanoseconds: window,
                    seed: plan.seed &+ UInt64(round + 1) &* 0x9E37_79B9_7F4A_7C15)
                haveMeasured[place] = try take(place, turn)
            }
            onRound?(round + 1)
            guard !interruption.isRequested else { break }
        }
        let areMeasured = haveMeasured
        return atOnce(members.count) { areMeasured[$0] ? (held[$0].finish(), held[$0].figures) : nil }
    }

    private static func runUp(_ window: UInt64) -> UInt64 { min(window / runUpShare, longestRunUp) }

    /// The ramp-up of a closed loop, whose users all start at once and stay in step for a while.
    ///
    /// A window that always began at the same moment of their round would count a whole round too many or too few. So
    /// the ramp-up is at least one round, and ends at a random moment of the next.
    ///
    /// - Parameters:
    ///   - round: the time in which every user ends one operation; nil if it isn't known yet.
    ///   - phase: a random number in 0..<1.
    static func runUp(_ window: UInt64, round: UInt64?, phase: Double) -> UInt64 {
        let least = runUp(window) / 2
        guard let round else { return least + UInt64(phase * Double(min(window, usualTurnNanoseconds))) }
        // The upper bound keeps the turns of a system that has stopped short.
        return UInt64((1 + phase) * Double(min(max(least, round), 4 * window)))
    }

    /// About how long such trials take together, in nanoseconds.
    package func estimatedNanoseconds(_ trials: [PlannedTrial]) -> UInt64 {
        trials.reduce(0) { sum, trial in
            let turns = UInt64(turns(of: trial))
            return sum + trial.estimatedNanoseconds + turns * Self.runUp(trial.windowNanoseconds / turns)
        }
    }

    private func hold(_ member: Member, turns: Int?) throws -> ClusterTrial {
        var plan = member.plan
        plan.pairing?.turns = turns
        let trial = try ClusterTrial(member.system, plan, member.environment, after: member.figures)
        trial.readsAtRest = true
        return trial
    }

    private static func at<Result>(_ place: Int, _ work: () throws -> Result) throws(Failure) -> Result {
        do {
            return try work()
        } catch {
            throw Failure(place: place, error: error)
        }
    }
}

extension UInt64 {
    /// One of `count` nearly equal parts that add up to this number.
    func part(_ place: Int, of count: Int) -> UInt64 {
        self / UInt64(count) + (UInt64(place) < self % UInt64(count) ? 1 : 0)
    }
}

extension ClusterTrial {
    /// A closed loop's mean time from one of a user's operations to the next, by Little's law; nil before the first turn.
    fileprivate var roundNanoseconds: UInt64? {
        let window = Double(max(status.windowNanoseconds, figures?.windowNanoseconds ?? 0))
        let ended = (figures?.kinds ?? []).reduce(status.ended) { $0 + ($1.isFollowUp ? 0 : $1.completedInWindow) }
        return window > 0
            ? UInt64(min(1e18, Double(plan.clients * plan.inFlight) * window / Double(max(1, ended)))) : nil
    }
}

/// Runs `work` for each index below `count`, each on a thread of its own, because most of the work is waiting.
private func atOnce<Result: Sendable>(_ count: Int, _ work: @escaping @Sendable (Int) -> Result) -> [Result] {
    let results = Results<Result>(count: count)
    let group = DispatchGroup()
    for place in 0..<count {
        group.enter()
        Thread.detachNewThread {
            let result = work(place)
            results.values.withLock { $0[place] = result }
            group.leave()
        }
    }
    group.wait()
    return results.values.withLock { values in
        // A thread may outlive this call, and must not be the last owner of a result.
        defer { values = [] }
        return values.compactMap { $0 }
    }
}

/// Runs throwing `work` concurrently for each index below `count`.
///
/// - Throws: the failure with the lowest index; the results of the others are dropped.
private func atOnce<Result: Sendable>(
    _ count: Int, _ work: @escaping @Sendable (Int) throws -> Result
) throws(TurnTaking.Failure) -> [Result] {
    let all: [Swift.Result<Result, any Error>] = atOnce(count) { place in Swift.Result { try work(place) } }
    var results: [Result] = []
    for (place, result) in all.enumerated() {
        switch result {
        case .success(let made): results.append(made)
        case .failure(let error): throw TurnTaking.Failure(place: place, error: error)
        }
    }
    return results
}

private final class Results<Result: Sendable>: Sendable {
    let values: Mutex<[Result?]>

    init(count: Int) { values = Mutex(Array(repeating: nil, count: count)) }
}
