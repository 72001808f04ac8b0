import Analysis
import ArgumentParser
import Harness
import InputFiles
import ProtocolKit
import Records
import Reporting

/// `coordbench limit`
struct LimitCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "limit",
        abstract: "Finds how far a setting can go before a condition holds.",
        discussion: """
            Tries seven values across the range, and then bisects with several seeds. The answer has an interval, a \
            curve, and the commands that repeat the trials on its two sides. coordbench's own algorithms run in the \
            simulator unless --runtime sockets is given; real systems run on sockets.

              coordbench limit raft --vary sync-latency --until leader-loss
              coordbench limit etcd --vary slow-disk=10..500 --until leader-loss
              coordbench limit redis-lock --vary pause --until two-holders --lease 30s
              coordbench limit raft --vary rtt --until 'p99 > 100ms' --runtime sockets
              coordbench limit raft --vary election-ms --until leader-loss --jitter 100ms

            --vary takes a setting, an option of the system that has a number, or a fault. The settings are \
            sync-latency, rtt, jitter, lease, hold, timeout, think, clients, in-flight, key-count, value-size, rate, \
            capacity, bandwidth and disk-bandwidth. An option's usual range is 1/32 to 32 times its default. A \
            varied delay doesn't stretch the timeouts. The faults are:

              pause         pauses the leader once; in a lock service the holder, 8 times,
                            unless the condition is leader-loss
              slow-disk     multiplies the time of the leader's syncs alone; a sync takes
                            10 ms unless --sync-latency is given
              clock-skew    sets the wall clock of node 0 ahead, 12 times

            --until takes:

              leader-loss   a leader stepped down, or a new one was elected
              two-holders   a lock was granted while another user was still in its
                            critical section
              violated      a checker found a violation
              'p99 > 50ms'  a threshold on a metric is met

            The load is light unless flags or the varied setting say otherwise: a few clients that wait between \
            operations. The exit code is 5 if the condition holds everywhere, nowhere, or not on one side only.
            """)

    @OptionGroup var study: StudyFlags

    @Option(
        help: ArgumentHelp(
            "What to vary, with a range if the usual one doesn't fit: sync-latency, rtt=1ms..500ms, pause, slow-disk, clock-skew, "
                + "lease, clients, value-size, another setting with one number, or an option such as election-ms.",
            valueName: "what[=a..b]"))
    var vary: String

    @Option(
        help: ArgumentHelp(
            "leader-loss, two-holders, violated, or a threshold such as 'p99 > 50ms'.", valueName: "condition"))
    var until: String

    @Option(help: "A search ends when its bounds differ by this many percent, 1 to 100.")
    var tolerance = 5

    @Option(
        help:
            "The number of searches, each with its own seed, 1 to 25. The default is 5 in the simulator and 3 on sockets."
    )
    var searches: Int?

    @OptionGroup var load: LoadFlags

    mutating func validate() throws {
        load.takePasswords(for: [study.system])
        guard (1...100).contains(tolerance) else { throw ValidationError("--tolerance takes 1 to 100 percent.") }
        guard (1...25).contains(searches ?? 1) else { throw ValidationError("--searches takes 1 to 25.") }
        guard LimitCondition.words.contains(until) || until.contains(where: "<>=≥≤".contains) else {
            throw ValidationError(
                "no condition '\(until)'\(NearestName.question(for: until, among: LimitCondition.words)) There are "
                    + "\(LimitCondition.words.joined(separator: ", ")), and thresholds such as 'p99 > 50ms'.")
        }
    }

    func run() throws {
        let condition = try LimitCondition(parsing: until)
        var subject = try StudySubject(study, load)
        subject.defaults = defaults(for: subject, condition)
        let sample = try subject.trial(isVaried(.rate) ? [(.rate, "100")] : [])
        try check(condition, subject, sample)
        let varied = try VariedQuantity(vary, of: subject, sample: sample, until: condition)
        let ends = try [varied.range.lowerBound, varied.range.upperBound].map {
            try varied.trial(at: $0, seed: 1, of: subject)
        }
        let bench = try StudyBench("limit", study, load, samples: ends)
        var found = LimitStudy(
            varied.variable, until: condition, searches: searches ?? (sample.runsInSimulator ? 5 : 3))
        var search = LimitSearch(range: varied.range, tolerance: Double(tolerance) / 100, searches: found.searches)
        let answer = try search.run { value, number in
            // Commands with different seeds share no trial.
            let trial = try varied.trial(at: value, seed: sample.seed % (1 << 50) * 100 + UInt64(number), of: subject)
            let text = varied.variable.unit == .nanoseconds ? DurationText.write(UInt64(value)) : "\(UInt64(value))"
            return bench.measure(trial, as: "\(varied.variable.name) \(text)").flatMap { found.add($0, at: value) }
        }
        found.answer = answer
        var figures: [String: Double?] = [:]
        if case .limit(let value, let safe, let broken) = answer {
            figures = ["limit": value, "safe": safe, "broken": broken]
        }
        try bench.finish(
            StudyReport(found), figures: figures, hasAnswer: found.bounds != nil, violations: found.violations,
            decisive: found.decisive)
    }

    private func isVaried(_ settings: TrialSetting...) -> Bool {
        settings.contains { $0.name == vary.prefix { $0 != "=" } }
    }

    /// A light load, so that the varied quantity alone decides. Three clients compete for one lock.
    private func defaults(for subject: StudySubject, _ condition: LimitCondition) -> StudySubject.Settings {
        guard subject.entry.subject.hasConnections else { return [] }
        var settings: StudySubject.Settings = []
        let canSimulate = subject.entry.cluster != nil && !subject.isGiven(.connect)
        if canSimulate { settings.append((.runtime, "simulator")) }
        let isSimulated = canSimulate && (!subject.isGiven(.runtime) || (try? subject.trial())?.runsInSimulator == true)
        if case .leaderLoss = condition { settings.append((.duration, "10s")) }
        let isLock = subject.entry.service.name == "lock"
        if isLock { settings += [(.keyCount, "1"), (.lease, "1s"), (.hold, "100ms")] }
        guard !subject.isGiven(.rate, .arrival, .population), !isVaried(.rate) else { return settings }
        // The simulator has no processors, so users that never pause would make millions of operations.
        if isVaried(.clients, .inFlight), !isSimulated { return settings }
        return settings
            + (isLock ? [(.clients, "3"), (.think, "exponential:50ms")] : [(.clients, "4"), (.think, "10ms")])
    }

    /// Refuses a condition that can't hold for the system.
    private func check(_ condition: LimitCondition, _ subject: StudySubject, _ sample: PlannedTrial)
        throws(ScenarioError)
    {
        let objection: String? =
            switch condition {
            case .leaderLoss where !sample.subject.startsNodes:
                "elections are counted only on servers that coordbench starts"
            case .leaderLoss where !subject.system.hasLeader(nodes: sample.nodes):
                "\(subject.variant) has no leader to lose"
            case .leaderLoss where sample.nodes == 1: "\(subject.variant) has one node, and so no leader to lose"
            case .leaderLoss where !subject.system.countsElections:
                "the elections of \(subject.variant) can't be counted; take a threshold, such as 'served_share < 99%'"
            case .twoHolders where subject.entry.service.name != "lock": "\(subject.variant) isn't a lock service"
            default: nil
            }
        if let objection { throw ScenarioError(objection, at: .commandLine("--until")) }
    }
}
