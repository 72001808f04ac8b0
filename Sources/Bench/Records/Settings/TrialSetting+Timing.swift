import ProtocolKit
import Workload

extension TrialSetting {
    /// The times of a trial, and its faults.
    static let ofTiming: [TrialSetting] = [timeout, warmUp, duration, requests, faults]

    package static let timeout = TrialSetting(
        name: "timeout", appliesTo: \.hasConnections,
        reading: .init(into: \.timeoutNanoseconds) { $0.duration(1_000_000...600_000_000_000) },
        help: "The timeout of an operation.", usual: "5s", example: "500ms, 10s, 2m",
        values: { words($0.timeoutNanoseconds, unless: $0.usualTimeoutNanoseconds) })

    package static let warmUp = TrialSetting(
        name: "warm-up", appliesTo: \.hasUsers,
        reading: .init(into: \.warmUpNanoseconds) { $0.duration(0...3_600_000_000_000) },
        help: "Time before the window, excluded from all figures.",
        usual: "1s, 200ms in a comparison, or 300ms in a search",
        example: "500ms, 10s, 2m", isLoad: true,
        values: { [DurationText.write($0.warmUpNanoseconds)] })

    package static let duration = TrialSetting(
        name: "duration", reading: .init(into: \.windowNanoseconds) { $0.duration(10_000_000...86_400_000_000_000) },
        help: "The length of the measured window.",
        usual: "5s, more if the faults need it, 1s to 5s for a ring, up to 700ms in a comparison, or 1s in a search",
        example: "500ms, 10s, 2m",
        isLoad: true,
        values: { [DurationText.write($0.windowNanoseconds)] },
        // Keep all times together, window first, because baselines use this text as a key.
        cell: { trial in
            [Quantity.describe(nanoseconds: trial.windowNanoseconds)]
                + cellWords(
                    "warm-up", trial.warmUpNanoseconds, unless: TrialDefaults.warmUpNanoseconds)
                + cellWords(
                    "timeout", trial.timeoutNanoseconds, unless: trial.usualTimeoutNanoseconds)
        })

    package static let requests = TrialSetting(
        name: "requests", appliesTo: \.hasUsers, reading: .init(into: \.requests) { $0.count(1...1_000_000_000) },
        help: "End once this many operations have been measured, not counting the warm-up.",
        example: "10000, 1M", number: .one,
        isLoad: true, values: { $0.requests.map { ["\($0)"] } ?? [] },
        cell: { $0.requests.map { ["\($0) requests"] } ?? [] })

    package static let faults = TrialSetting(
        name: "faults", appliesTo: \.hasConnections, reading: .init { $0.fault },
        help:
            "A fault and when to inject it, such as '2s partition leader,c0|rest' or 'every 5s kill leader'. Repeatable. "
            + "Your own command: '10s run: COMMAND'. See 'coordbench list faults'.",
        example: "1s partition leader,c0|rest", number: .several,
        keepsCommas: true, values: { ($0.followsEvents ? $0.faults.merged : $0.faults.asGiven).map { "\($0)" } },
        cell: { $0.faults.asGiven.map { $0.command == nil ? "\($0)".replacing(",", with: " ") : "\($0)" } })
}
