import Harness
import Health
import LoadGeneration
import ProtocolKit
import Records

/// The delays under which `tune` tries timeouts, where no flag gives them: measured on a cluster, or else assumed.
struct TuningBasis {
    /// A pause of the leader's process, as by a garbage collection or a busy host.
    static let usualPauseNanoseconds = UInt64.milliseconds(200)

    private(set) var measured: [String] = []
    private(set) var assumed: [String] = []

    /// Gives a study the delays of the servers under `--connect`, which it then leaves alone.
    mutating func measure(_ subject: inout StudySubject, _ load: LoadFlags) throws {
        let trial = try subject.trial(withOnly: [.connect, .keyPrefix])
        Terminal.note("measuring the delays of the cluster; it gets no writes and no faults")
        let delays = try HealthCheck(
            trial, catalogue: .offered, passwords: load.passwords, interruption: Interruption()
        ).delays()
        subject.leaveOut([.connect, .keyPrefix])
        func take(_ setting: TrialSetting, _ value: String, _ words: String) {
            guard !subject.isGiven(setting) else { return }
            subject.defaults.append((setting, value))
            measured.append(words)
        }
        let (write, describe) = (
            { (time: UInt64) in DurationText.write(Self.rounded(time)) },
            { (time: UInt64) in Quantity.describe(nanoseconds: Self.rounded(time)) }
        )
        let (roundTrip, spread) = delays.roundTrip
        if delays.voters >= 3 { take(.nodes, "\(min(delays.voters, 9))", "\(delays.voters) voters") }
        take(.rtt, write(roundTrip), "a round trip of \(describe(roundTrip))")
        if spread / 2 > Self.usualJitter(roundTrip: Self.rounded(roundTrip)) {
            take(.jitter, write(spread / 2), "up to \(describe(spread / 2)) of jitter")
        }
        guard let (mean, slow) = delays.syncs else {
            return assumed.append("syncs as on this machine, since the cluster shows none")
        }
        take(
            .syncLatency, "\(write(mean))+\(write(slow))@0.1%",
            "syncs of \(describe(mean)), and of up to \(describe(slow)) at p99.9")
    }

    /// A time up to the next 100 µs, and at most ten seconds.
    private static func rounded(_ nanoseconds: UInt64) -> UInt64 {
        (min(nanoseconds, .seconds(10)) / 100_000 + 1) * 100_000
    }

    private static func usualJitter(roundTrip: UInt64) -> UInt64 { max(.milliseconds(1), roundTrip / 4_000 * 1_000) }

    /// Adds jitter unless it is given or measured. The links of some outside systems can't have any.
    mutating func assumeJitter(_ subject: inout StudySubject) throws {
        guard !subject.isGiven(.jitter), !subject.defaults.contains(where: { $0.setting == .jitter }) else { return }
        let jitter = Self.usualJitter(roundTrip: try subject.trial().surroundings.longestRoundTrip)
        let setting = (TrialSetting.jitter, DurationText.write(jitter))
        guard (try? subject.trial([setting])) != nil else { return assumed.append("no jitter") }
        subject.defaults.append(setting)
        assumed.append("each message is up to \(Quantity.describe(nanoseconds: jitter)) late (--jitter)")
    }

    mutating func assumePause() {
        assumed.append(
            "the leader pauses for \(Quantity.describe(nanoseconds: Self.usualPauseNanoseconds)) now and then (--pause)"
        )
    }

    var sentences: [(topic: String, text: String)] {
        [("Measured", measured), ("Assumed", assumed)].filter { !$1.isEmpty }.map { topic, parts in
            let text = parts.joined(separator: "; ")
            return (topic, text.prefix(1).uppercased() + text.dropFirst() + ".")
        }
    }
}
