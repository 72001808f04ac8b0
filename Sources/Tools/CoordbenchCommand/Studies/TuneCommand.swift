import Analysis
import ArgumentParser
import Harness
import InputFiles
import ProtocolKit
import Records
import Reporting

/// `coordbench tune`
struct TuneCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tune",
        abstract: "Recommends an election timeout for a network and a disk.",
        discussion: """
            Tries several timeouts. With each it counts the leaders that are lost although nothing crashes, and then \
            kills the leader again and again to time the outages. It assumes jitter of a quarter of the round trip, and \
            a leader that pauses now and then. For coordbench's own algorithms, the defaults here are --runtime \
            simulator and --durability synced. Real systems run on sockets.
              coordbench tune raft --rtt 80ms --sync-latency 5ms
              coordbench tune raft --rtt 80ms --jitter 5ms --pause 50ms
              coordbench tune etcd --connect etcd://a:2379,b:2379,c:2379
            With --connect it only reads from your cluster, to measure its round trips and syncs. The trials run on a \
            private one with those delays.

            A timeout holds if no leader is lost and 99 % of the operations are answered while nothing crashes. All \
            longer timeouts that were tried must hold too. The advice is the shortest timeout that brought service \
            back after every crash, and is at least:
              - twice the least timeout that held
              - ten round trips, as etcd's tuning guide asks
              - twice the time of a round trip with all its jitter and a usual sync
              - that time once, plus a slow sync or a pause, whichever is longer

            --duration is the length of the trials without crashes. The exit code is 5 if no timeout can be \
            recommended, or if the trials that decide aren't valid and --allow-invalid isn't given.
            """)

    /// The options that set an election timeout in milliseconds.
    private static let options = ["election-ms", "timeout-ms"]

    @OptionGroup var study: StudyFlags

    @Option(
        help:
            "The timeouts to try in milliseconds, such as 100,200,400. By default up to seven that follow from the delays."
    )
    var timeouts: String?

    @Option(
        help:
            "How often the leader is killed for each timeout, 1 to 100. The default is 15 in the simulator and 5 on sockets."
    )
    var crashes: Int?

    @Option(
        help: ArgumentHelp(
            "How long the leader's process pauses now and then; 0 for never. The default is 200ms.", valueName: "time"))
    var pause: String?

    @OptionGroup var load: LoadFlags

    private var pauseNanoseconds: UInt64? { pause.map(Quantity.duration) ?? TuningBasis.usualPauseNanoseconds }

    mutating func validate() throws {
        guard (1...100).contains(crashes ?? 1) else { throw ValidationError("--crashes takes 1 to 100.") }
        guard let time = pauseNanoseconds, time <= .seconds(10) else {
            throw ValidationError("--pause takes a time of at most 10s, such as 200ms.")
        }
        load.takePasswords(for: [study.system])
    }

    func run() throws {
        var subject = try StudySubject(study, load)
        try subject.refuse([.faults], "tune injects its own faults")
        guard let option = Self.options.first(where: { subject.numbers(ofOption: $0) != nil }),
            let range = subject.numbers(ofOption: option)?.range
        else { throw untunable(subject) }
        try subject.refuse(option: option)
        // Arrivals must go on while operations wait for a dead leader.
        subject.defaults =
            [(.clients, "8"), (.inFlight, "128")]
            + (subject.isGiven(.think, .population, .arrival) ? [] : [(.rate, "100")])
        if subject.entry.cluster != nil { subject.defaults += [(.runtime, "simulator"), (.durability, "synced")] }
        var basis = TuningBasis()
        if subject.isGiven(.connect) { try basis.measure(&subject, load) }
        try basis.assumeJitter(&subject)
        if pause == nil { basis.assumePause() }
        let sample = try subject.trial()
        guard subject.system.hasLeader(nodes: sample.nodes), sample.nodes >= 3 else { throw untunable(subject) }
        guard subject.system.countsElections else {
            throw ScenarioError(
                "\(subject.variant) can't be tuned, since its elections can't be counted; a system file needs term:, "
                    + "as in leader: {http: /status, field: leader, term: term}", at: .commandLine("systems"))
        }
        let plans = try values(in: range, sample.surroundings).map { value in
            (
                value: value, quiet: try subject.trial(option: (option, value), quietSettings(subject, sample)),
                crashes: try subject.trial(option: (option, value), crashSettings(value, sample))
            )
        }
        let bench = try StudyBench("tune", study, load, samples: [sample])
        bench.mostTrials = 2 * plans.count
        var found = TimeoutStudy(option: option, pauseNanoseconds: pauseNanoseconds ?? 0)
        // On sockets, longer timeouts than the answer would take minutes.
        for plan in plans where found.recommended == nil || sample.runsInSimulator || timeouts != nil {
            guard let quiet = bench.measure(plan.quiet, as: "\(option)=\(plan.value), no crashes") else { break }
            var row = TimeoutStudy.Row(milliseconds: plan.value, quiet: quiet, crashes: nil)
            if row.isStable { row.crashes = bench.measure(plan.crashes, as: "\(option)=\(plan.value), crashes") }
            found.rows.append(row)
        }
        let best = found.recommended
        // The advice names the usual heartbeat.
        let advice = ("\(subject.variant)".contains("heartbeat") ? nil : best).flatMap {
            subject.system.slowable?.advice(onElection: $0.milliseconds)
        }
        try bench.finish(
            StudyReport(found, advice: advice, basis: basis.sentences),
            figures: [
                "recommended_ms": best.map { Double($0.milliseconds) },
                "outage_p50_ns": best?.outageNanoseconds.map { Double($0) },
                "shortest_stable_ms": found.shortestStable.map { Double($0.milliseconds) },
                "makers_rule_ms": Double(found.ruleNanoseconds) / 1e6,
                "rtt_ns": sample.roundTripNanoseconds.map { Double($0) },
                "jitter_ns": sample.jitterNanoseconds.map { Double($0) },
                "pause_ns": pauseNanoseconds.map { Double($0) },
            ], hasAnswer: best != nil, violations: found.records.filter(\.verdict.isViolated), decisive: found.decisive)
    }

    private func untunable(_ subject: StudySubject) -> ScenarioError {
        ScenarioError(
            "\(subject.variant) can't be tuned: that needs a leader among at least 3 nodes, and one of the options "
                + Self.options.joined(separator: " and "), at: .commandLine("systems"))
    }

    /// The leader pauses five times, or less often if it would hardly run between two pauses.
    private func quietSettings(_ subject: StudySubject, _ sample: PlannedTrial) -> StudySubject.Settings {
        let asked = subject.isGiven(.duration) ? sample.windowNanoseconds : .seconds(sample.runsInSimulator ? 60 : 15)
        guard let pause = pauseNanoseconds, pause > 0 else { return [(.duration, DurationText.write(asked))] }
        let period = max(asked / 6_000_000 * 1_000_000, 3 * pause)
        return [
            (.duration, DurationText.write(max(asked, 2 * period))),
            (.faults, "every \(DurationText.write(period)) pause leader for \(DurationText.write(pause))"),
        ]
    }

    /// The timeouts to try, rising. The usual ones double from half the longest delay, and include the makers' rule.
    private func values(in range: ClosedRange<Int>, _ surroundings: Surroundings) throws(ScenarioError) -> [Int] {
        guard let timeouts else {
            let tens = { (nanoseconds: UInt64) in Int((nanoseconds + 9_999_999) / 10_000_000 * 10) }
            let first = max(range.lowerBound, tens(max(Self.round(in: surroundings), pauseNanoseconds ?? 0) / 2))
            let rule = tens(TimeoutStudy.rule(in: surroundings))
            return Set(((0..<6).map { first << $0 } + (rule > first ? [rule] : [])).map { min(range.upperBound, $0) })
                .sorted()
        }
        let values = timeouts.split(separator: ",", omittingEmptySubsequences: false).map {
            Int($0.hasSuffix("ms") ? $0.dropLast(2) : $0)
        }
        guard values.count <= 32, values.allSatisfy({ $0.map(range.contains) == true }) else {
            throw ScenarioError(
                "at most 32 whole numbers of milliseconds from \(range.lowerBound) to \(range.upperBound) are needed, such as "
                    + "100,200,400", at: .commandLine("--timeouts"))
        }
        return Set(values.compactMap(\.self)).sorted()
    }

    /// The longest time of a round trip with a sync, in nanoseconds.
    private static func round(in surroundings: Surroundings) -> UInt64 {
        surroundings.longestRoundTrip + surroundings.disk.latency.usualNanoseconds
            + surroundings.disk.latency.slowNanoseconds
    }

    /// The leader stays down long enough for a split vote, and then has as long to catch up.
    private func crashSettings(_ milliseconds: Int, _ sample: PlannedTrial) -> StudySubject.Settings {
        let down =
            4 * .milliseconds(UInt64(milliseconds)) + 12 * Self.round(in: sample.surroundings) + .milliseconds(500)
        let count = UInt64(crashes ?? (sample.runsInSimulator ? 15 : 5))
        let period = down + min(down, .seconds(2))
        return [
            (.faults, "every \(DurationText.write(period)) kill leader for \(DurationText.write(down))"),
            (.duration, DurationText.write((count + 1) * period)),
        ]
    }
}
