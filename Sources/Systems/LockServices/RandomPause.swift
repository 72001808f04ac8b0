import ProtocolKit
import Workload

/// Randomised exponential backoff, from 1 ms up to a limit, which keeps clients from colliding again.
struct RandomPause: Sendable {
    /// The longest pause, in nanoseconds.
    private let longest: UInt64

    init(_ options: inout OptionReader) {
        longest = options.milliseconds(
            "pause", 1...60_000, default: 32,
            "longest pause in ms before another attempt; pauses are random and grow from 1 ms")
    }

    /// The pause after `attempts` failures, which must be at least 1.
    func draw(after attempts: Int, _ random: inout SeededGenerator) -> UInt64 {
        1 + random.below(min(longest, UInt64.milliseconds(1) << UInt64(min(attempts - 1, 20))))
    }
}
