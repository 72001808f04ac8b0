import ProtocolKit
import Workload

/// Randomised exponential backoff, from a first pause up to a limit, which keeps clients from colliding again.
package struct RandomPause: Sendable {
    /// The bounds of the first pause and of all pauses, in nanoseconds.
    private let first: UInt64
    private let longest: UInt64

    package init(_ options: inout OptionReader) {
        let limit = options.time(
            "pause", 1...60_000, default: 32, following: .pause,
            "longest pause in ms before another attempt; pauses are random and grow from 1 ms")
        (first, longest) = (options.pace().pause(.milliseconds(1)), .milliseconds(UInt64(limit)))
    }

    /// The pause after `attempts` failures, which must be at least 1.
    package func draw(after attempts: Int, _ random: inout SeededGenerator) -> UInt64 {
        1 + random.below(min(longest, first << UInt64(min(attempts - 1, 20))))
    }
}
