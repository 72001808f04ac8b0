import ProtocolKit
import Records

// A fault meets a request at the wrong moment only now and then, so it comes several times.
extension QuietRepeat {
    /// A series has fewer rounds if the nodes would be down for longer.
    private static let usualRounds = (count: UInt64(2)...8, downtime: UInt64.seconds(24))

    /// The same crash again as soon as it has ended. Nil unless the faults only kill the same nodes together and
    /// restart them, since a system may not tolerate other overlaps.
    ///
    /// - Parameters:
    ///   - leastRounds: nil for the usual number.
    ///   - focus: nil for kills by the clock.
    func series(leastRounds: Int? = nil, aimedAt focus: CrashSeries.Focus? = .all) -> QuietRepeat? {
        let kills = plan.faults.prefix { $0.form?.isPlainKill == true }
        let restarts = plan.faults.dropFirst(kills.count)
        guard !kills.isEmpty, restarts.count == kills.count, restarts.allSatisfy({ $0.form?.isRestart == true }),
            kills.dropFirst().allSatisfy({ $0.cue == .atOnce }),
            plan.faults.allSatisfy({ FaultResolver.roles(in: $0.text).isEmpty && $0.cue?.leaderLetter == nil })
        else { return nil }
        var round = plan.faults
        // The other nodes serve before these are back.
        round[0].cue = FaultCue(kills.count == plan.nodes ? .served : .up, plus: .milliseconds(150))
        return repeating(round, leastRounds: leastRounds, aimedAt: focus)
    }

    /// The same repeat with these faults several times. Aimed kills go on for as long as they find further steps.
    func repeating(_ round: [TimedFault], leastRounds: Int? = nil, aimedAt focus: CrashSeries.Focus? = .all)
        -> QuietRepeat
    {
        let downtime = max(1, round[round.count - 1].afterNanoseconds - round[0].afterNanoseconds)
        var round = round
        // The time that the user leaves a restarted node before the next kill must lie between two rounds too.
        for (restart, kill) in zip(round, round.dropFirst())
        where restart.form?.isRestart == true && kill.form?.isPlainKill == true {
            let pause = kill.afterNanoseconds - restart.afterNanoseconds
            if pause > round[0].cue?.delayNanoseconds ?? 0 { round[0].cue?.delayNanoseconds = pause }
        }
        func rounds(within bounds: (count: ClosedRange<UInt64>, downtime: UInt64)) -> Int {
            Int(min(max(bounds.count.lowerBound, bounds.downtime / downtime), bounds.count.upperBound))
        }
        var series = self
        var count = rounds(within: Self.usualRounds)
        if let focus, round.contains(where: { $0.form?.isPlainKill == true }) {
            series.plan.crashSeries = CrashSeries(
                faultsPerRound: round.count, leastRounds: leastRounds ?? count, focus: focus)
            count = rounds(within: (2...UInt64(focus.mostRounds), focus.longestNanoseconds))
        }
        series.plan.faults = Self.cued(Array(repeatElement(round, count: count).joined()))
        return series
    }

    /// A ``series(leastRounds:aimedAt:)`` if the faults allow one, and otherwise all of them several times.
    func aimed(at focus: CrashSeries.Focus, leastRounds: Int = 1) -> QuietRepeat {
        series(leastRounds: leastRounds, aimedAt: focus)
            ?? repeating(plan.faults, leastRounds: leastRounds, aimedAt: focus)
    }

    /// The kills and restarts up to the last time at which all nodes run; none if another fault ends a node.
    static func endedCrashes(among faults: [TimedFault]) -> [TimedFault] {
        let crashes = faults.map(\.withoutLossOfPower).filter {
            $0.form?.killedNode != nil || $0.form?.isRestart == true
        }
        var down = 0
        var ended = 0
        for (place, fault) in crashes.enumerated() {
            guard fault.form?.isPlainKill == true || fault.form?.isRestart == true else { return [] }
            down += fault.form?.isRestart == true ? -1 : 1
            if down == 0 { ended = place + 1 }
        }
        return Array(crashes.prefix(ended))
    }

    /// What a pass leaves out because a command keeps its kills from being repeated; nil if none does.
    static func untestedBesideCommands(in seen: Observations) -> String? {
        let trial = seen.measured.plan
        guard trial.isFromFile, trial.hasCommands, [.consensus, .commit].contains(trial.family) else { return nil }
        guard !endedCrashes(among: trial.faults).isEmpty, Assessment.record(of: seen).verdict.isCorrect else {
            return nil
        }
        return "a crash between any two steps, because faults with a command aren't repeated; run the kill alone too"
    }

    /// The same repeat, in which the kills are aimed.
    var aimedOnce: QuietRepeat {
        var aimed = self
        if plan.faults.contains(where: { $0.form?.isPlainKill == true }) {
            aimed.plan.crashSeries = CrashSeries(faultsPerRound: plan.faults.count, leastRounds: 1, focus: .requests)
        }
        return aimed
    }
}
