import Analysis
import ArgumentParser
import Harness
import InputFiles
import ProtocolKit
import Records
import Reporting

/// `coordbench checkpoints`
struct CheckpointsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "checkpoints",
        abstract: "Measures what snapshots and restarts cost, over the snapshot interval.",
        discussion: """
            For each interval, one trial measures the stall during a snapshot and the bytes written, and another kills a \
            node again and again to time its restart and its catch-up. A list of --key-count or --value-size repeats this \
            for several sizes of the state.

              coordbench checkpoints raft --failure-every 1h
              coordbench checkpoints raft --value-size 1KiB,4KiB --intervals 4MiB,16MiB
              coordbench checkpoints raft --runtime simulator --disk-bandwidth 100MB/s

            The columns of the table:

              interval          the bytes of entries between snapshots
              every             T, the mean time between two snapshots of a node
              stall             the longest latency during a snapshot or its backlog
              p99 during        the 99th percentile of latency in those times
              p99 between       the 99th percentile at all other times
              written per byte  a node's bytes of log and snapshots for each byte put
              restart           R, the mean time from a restart until the node answers
              catch-up          the time from a restart until the node has applied what
                                the others had applied then
              overhead          C / T + R / M

            C is the time of a snapshot, and M is --failure-every. The best interval is the measured one with the \
            least overhead. If R clearly grows with T, by a slope s, the report also gives the optimum √(C·M / s).

            The simulator has no processors, so there a snapshot takes only the time of --disk-bandwidth, and a restart \
            takes none. The exit code is 5 if no snapshot was stored.
            """)

    private static let option = "snapshot-bytes"
    /// The keys that the prologue of a key-value load writes.
    private static let preloadedKeys = 1_000

    @OptionGroup var study: StudyFlags

    @Option(help: "The bytes of entries between snapshots. An interval is never shorter than the last snapshot.")
    var intervals = "4MiB,8MiB,16MiB,32MiB"

    @Option(help: "The mean time between failures of a node, such as 24h.")
    var failureEvery = "24h"

    @OptionGroup var load: LoadFlags

    func run() throws {
        var subject = try StudySubject(study, load)
        try subject.refuse([.faults, .connect], "checkpoints starts its own servers, and injects its own faults")
        guard let range = subject.numbers(ofOption: Self.option)?.range, subject.entry.service.kinds.contains("put")
        else {
            throw ScenarioError(
                "\(subject.variant) is no key-value store with the option \(Self.option)", at: .commandLine("systems"))
        }
        try subject.refuse(option: Self.option)
        guard let failure = Quantity.duration(failureEvery), failure >= .seconds(1) else {
            throw ScenarioError("a time of at least 1s is needed, such as 24h", at: .commandLine("--failure-every"))
        }
        // The gets make the prologue fill the store.
        subject.defaults = [
            (.durability, "synced"), (.mix, "get=10,put=90"), (.valueSize, "4KiB"), (.duration, "12s"),
            (.inFlight, "64"),
        ]
        if !subject.isGiven(.think, .population, .arrival) { subject.defaults.append((.rate, "2000")) }
        let sample = try subject.trials()[0]
        if sample.runsInSimulator { subject.defaults.append((.diskBandwidth, "100MB/s")) }
        if let warmUp = try fillingTime(subject.trials()) { subject.defaults.append((.warmUp, "\(warmUp)s")) }
        let victim =
            sample.nodes > 1 && subject.system.hasLeader(nodes: sample.nodes) ? "follower" : "0"
        // An odd period keeps the kills from meeting the same phase of the snapshots each time.
        let kills = "every \(DurationText.write(sample.windowNanoseconds / 7_000_000 * 1_000_000)) kill \(victim)"
        let plans = try values(in: range).map { bytes in
            let option = (Self.option, bytes)
            return (
                bytes: bytes,
                trials: Array(
                    zip(try subject.trials(option: option), try subject.trials(option: option, [(.faults, kills)])))
            )
        }
        let bench = try StudyBench("checkpoints", study, load, samples: plans[0].trials.map(\.0))
        var studies = plans[0].trials.map { _ in CheckpointStudy(failureNanoseconds: Double(failure)) }
        for (bytes, trials) in plans {
            for (place, pair) in trials.enumerated() {
                guard let quiet = bench.measure(pair.0, as: "\(Self.option)=\(bytes), no faults"),
                    let crashes = bench.measure(pair.1, as: "\(Self.option)=\(bytes), restarts")
                else { break }
                studies[place].rows.append(CheckpointStudy.Row(bytes: bytes, quiet: quiet, crashes: crashes))
            }
        }
        let (first, records) = (studies[0], studies.flatMap(\.records))
        try bench.finish(
            StudyReport(studies),
            figures: [
                "snapshot_ns": first.snapshotNanoseconds, "best_bytes": first.best.map { Double($0.bytes) },
                "fitted_ns": first.fittedNanoseconds, "young_ns": first.youngNanoseconds,
                "daly_ns": first.dalyNanoseconds,
            ], hasAnswer: studies.allSatisfy { $0.snapshotNanoseconds != nil },
            violations: records.filter(\.verdict.isViolated),
            decisive: records)
    }

    /// The seconds of warm-up in which the puts reach 95 % of the keys, up to a minute; nil if the prologue fills them all.
    private func fillingTime(_ trials: [PlannedTrial]) -> Int? {
        trials.filter { $0.workload.keyCount > Self.preloadedKeys }.map { trial in
            // Four times as many operations as keys leave room for the reads among them.
            Int(min(60, (4 * Double(trial.workload.keyCount) / (trial.offeredPerSecond ?? 2_000)).rounded(.up)))
        }.max()
    }

    private func values(in range: ClosedRange<Int>) throws(ScenarioError) -> [Int] {
        let values = intervals.split(separator: ",", omittingEmptySubsequences: false).map {
            Quantity.bytes(String($0))
        }
        guard values.count <= 32, values.allSatisfy({ $0.map(range.contains) == true }) else {
            throw ScenarioError(
                "at most 32 sizes from \(range.lowerBound) to \(range.upperBound) bytes are needed, such as 4MiB,16MiB",
                at: .commandLine("--intervals"))
        }
        return Set(values.compactMap(\.self)).sorted()
    }
}
