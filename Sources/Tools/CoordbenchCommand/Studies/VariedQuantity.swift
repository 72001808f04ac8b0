import Analysis
import Harness
import InputFiles
import ProtocolKit
import Records
import UserText

/// The quantity that `limit --vary` names: a setting, an option of the system, or the size of a fault.
struct VariedQuantity {
    private enum Target {
        case setting(TrialSetting)
        case option
        /// The length of a pause, of the leader.
        case pause
        /// The length of a pause of a lock's holder, and the time in which the next holder is found, in nanoseconds.
        case holderPause(turn: UInt64)
        case clockSkew
        /// The factor by which the leader's disk alone is slower.
        case slowDisk
    }

    /// The settings that have one number, with their units and usual ranges.
    private static let settings: [(setting: TrialSetting, unit: Metric.Unit, range: String)] = [
        (.syncLatency, .nanoseconds, "1ms..5s"), (.rtt, .nanoseconds, "1ms..2s"), (.jitter, .nanoseconds, "1ms..2s"),
        (.lease, .nanoseconds, "10ms..30s"), (.hold, .nanoseconds, "1ms..3s"), (.timeout, .nanoseconds, "1ms..5s"),
        (.think, .nanoseconds, "100us..1s"), (.clients, .number, "1..256"), (.inFlight, .number, "1..256"),
        (.keyCount, .number, "1..100k"), (.valueSize, .bytes, "16..64KiB"), (.rate, .perSecond, "10..20k"),
        (.capacity, .perSecond, "10..10k"), (.bandwidth, .bytes, "10kB..1GB"), (.diskBandwidth, .bytes, "10kB..1GB"),
    ]
    /// How often a clock is set wrong. Only some of these times find a lock held.
    private static let strikes: UInt64 = 12
    /// How often a holder is paused. The pauses meet different phases of a session's renewals.
    private static let pauses: UInt64 = 8
    /// The time between two of them.
    private static let gap = UInt64.milliseconds(300)

    let variable: LimitStudy.Variable
    let range: ClosedRange<Double>
    private let target: Target
    private let sample: PlannedTrial

    /// Reads `WHAT` or `WHAT=A..B`.
    ///
    /// - Parameter sample: a trial with the flags' own settings.
    init(_ text: String, of subject: StudySubject, sample: PlannedTrial, until condition: LimitCondition)
        throws(ScenarioError)
    {
        let parts = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(\.trimmed)
        let name = parts[0]
        var (words, unit, usual) = (name, Metric.Unit.nanoseconds, "10ms..5s")
        let hasLeader = subject.system.hasLeader(nodes: sample.nodes)
        if name == "pause" {
            var isOfHolder = subject.entry.service.name == "lock"
            if case .leaderLoss = condition { isOfHolder = false }
            target = isOfHolder ? .holderPause(turn: Self.turn(in: sample)) : .pause
            words = "a pause of " + (isOfHolder ? "the holder" : hasLeader ? "the leader" : "the first node")
            let lease = sample.workload.leaseNanoseconds
            // Each trial of a user's library takes many seconds, and a far shorter pause ends no lease.
            let least = sample.isFromFile ? max(lease / 10, .milliseconds(1)) : .milliseconds(1)
            if isOfHolder { usual = "\(DurationText.write(least))..\(DurationText.write(2 * lease))" }
        } else if let (range, value) = subject.numbers(ofOption: name) {
            try subject.refuse(option: name)
            (target, unit) = (.option, .number)
            usual = "\(max(range.lowerBound, value / 32))..\(min(range.upperBound, max(1, value) * 32))"
        } else if let known = Self.settings.first(where: { $0.setting.name == name }) {
            guard known.setting.matters(to: sample) else {
                throw ScenarioError("\(name) has no effect on \(subject.variant)", at: .commandLine("--vary"))
            }
            try subject.refuse([known.setting], "\(name) is what --vary varies")
            (target, unit, usual) = (.setting(known.setting), known.unit, known.range)
        } else if name == "slow-disk" {
            (target, unit, usual) = (.slowDisk, .number, "1..500")
            words = "the factor on \(hasLeader ? "the leader's" : "the first node's") syncs"
        } else if name == "clock-skew" {
            (target, words, usual) = (.clockSkew, "the lead of node 0's clock", "10ms..60s")
        } else {
            let options = subject.entry.descriptor.options.map(\.name).filter { subject.numbers(ofOption: $0) != nil }
            let settings = Self.settings.map(\.setting).filter { $0.matters(to: sample) }
            let names = (["pause", "slow-disk", "clock-skew"] + settings.map(\.name) + options)
                .uniqued()
            throw ScenarioError(
                "\(subject.variant.system) has no number '\(name)' to vary\(NearestName.question(for: name, among: names)) "
                    + "There are: \(names.joined(separator: ", "))", at: .commandLine("--vary"))
        }
        var variable = LimitStudy.Variable(name: name, words: words, unit: unit)
        if case .slowDisk = target { variable.scalesSyncs = true }
        (self.variable, self.sample) = (variable, sample)
        let isBandwidth = [TrialSetting.bandwidth, .diskBandwidth].map(\.name).contains(name) && unit == .bytes
        range = try Self.range(parts.count > 1 ? parts[1] : usual, unit, isBandwidth: isBandwidth)
    }

    /// A generous time from one release of a lock until the next, in nanoseconds.
    private static func turn(in sample: PlannedTrial) -> UInt64 {
        var think = UInt64(1e9 / (sample.offeredPerSecond ?? .infinity))
        if case .closed(let mean) = sample.arrival { think = mean }
        let round = sample.surroundings.longestRoundTrip + sample.surroundings.disk.latency.usualNanoseconds
        return sample.workload.holdNanoseconds + 2 * think + 4 * round
    }

    private static func range(_ text: String, _ unit: Metric.Unit, isBandwidth: Bool) throws(ScenarioError)
        -> ClosedRange<Double>
    {
        let words = text.split(separator: "..", omittingEmptySubsequences: false).map(\.trimmed)
        if unit == .nanoseconds, let bare = words.first(where: { Double($0) != nil && Quantity.duration($0) == nil }) {
            throw ScenarioError(
                "'\(bare)' needs a unit of time (ns, us, ms, s, m or h), as in 1ms..2s", at: .commandLine("--vary"))
        }
        for word in words {
            if let conflict = TwoReadings(pointIn: word) ?? (isBandwidth ? Quantity.bitsOrBytes(in: word) : nil) {
                throw ScenarioError("\(conflict)", at: .commandLine("--vary"))
            }
        }
        let ends = words.map { end -> Double? in
            switch unit {
            case .nanoseconds: Quantity.duration(end).map { Double($0) }
            case .bytes where isBandwidth: Quantity.bytesPerSecond(end).map { Double($0) }
            case .bytes: Quantity.bytes(end.replacing("/s", with: "")).map { Double($0) }
            default: Quantity.count(end.replacing("/s", with: "")).map { Double($0) }
            }
        }
        guard ends.count == 2, let low = ends[0], let high = ends[1], low < high, high <= Double(DurationText.bound)
        else {
            let example = unit == .nanoseconds ? "1ms..2s" : "1..1000"
            throw ScenarioError(
                "'\(text)' isn't a range from a lower to a higher value, such as \(example)", at: .commandLine("--vary")
            )
        }
        return low...high
    }

    /// Keeps the timeouts of the flags' own settings. If they followed a varied delay, it would never reach a limit.
    private func keepingTimeouts(in trial: PlannedTrial) -> PlannedTrial {
        guard trial.paceOfSurroundings != sample.paceOfSurroundings else { return trial }
        var kept = trial
        if trial.paceMilliseconds != nil { kept.paceMilliseconds = sample.pace.milliseconds }
        kept.timeoutNanoseconds = sample.timeoutNanoseconds
        kept.workload.leaseNanoseconds = sample.workload.leaseNanoseconds
        return kept
    }

    /// The trial at a value.
    func trial(at value: Double, seed: UInt64, of subject: StudySubject) throws -> PlannedTrial {
        let (number, time) = (UInt64(value), DurationText.write(UInt64(value)))
        let seeded: StudySubject.Settings = [(.seed, "\(seed)")]
        switch target {
        case .option: return try subject.trial(option: (variable.name, Int(number)), seeded)
        case .setting(let setting):
            let trial = try subject.trial(seeded + [(setting, variable.unit == .nanoseconds ? time : "\(number)")])
            return keepingTimeouts(in: trial)
        case .holderPause(let turn):
            let period = number + Self.gap + turn
            return try subject.trial(
                seeded + [(.faults, "every \(DurationText.write(period)) pause holder for \(time)")],
                // The last pause may begin late, so it gets most of a further period.
                usual: [(.duration, DurationText.write((Self.pauses + 2) * period - Self.gap))])
        case .pause:
            return try subject.trial(
                seeded + [
                    (.faults, "1s pause leader"),
                    (.faults, "\(DurationText.write(.seconds(1) + number)) resume leader"),
                ],
                usual: [(.duration, DurationText.write(.seconds(4) + number))])
        case .slowDisk:
            // An added time keeps the product from following the noise of this machine's own syncs.
            return try subject.trial(
                seeded + [(.faults, "0s slow disk leader x\(number)")], usual: [(.syncLatency, "10ms")])
        case .clockSkew:
            let faults = (1...2 * Self.strikes).map { step in
                (
                    TrialSetting.faults,
                    "\(DurationText.write(step * Self.gap)) clock skew 0 \(step % 2 == 1 ? time : "0s")"
                )
            }
            return try subject.trial(
                seeded + faults, usual: [(.duration, DurationText.write((2 * Self.strikes + 1) * Self.gap))])
        }
    }
}
