import Records
import Statistics

/// The delays that are planted to test whether a gate detects them.
package struct PlantedSlowdowns: Sendable, Codable, Hashable {
    /// The CPU time per request, in nanoseconds, that costs about 5 % of the throughput.
    package var slower5: UInt64
    /// The CPU time per request that costs about 10 %.
    package var slower10: UInt64
    /// The length of the occasional pause, in nanoseconds.
    package var pause: UInt64
    /// The number of requests between pauses.
    package var pauseEvery: UInt64

    /// The delay of an arm and the number of requests per delay, or nil for the unchanged program.
    package func delay(of arm: TrialPool.Arm) -> (nanoseconds: UInt64, every: UInt64)? {
        switch arm {
        case .same1, .same2, .same3: nil
        case .slower5: (slower5, 1)
        case .slower10: (slower10, 1)
        case .tail: (pause, pauseEvery)
        }
    }

    package static let firstTry: UInt64 = 2_000

    /// Extrapolates the delays from the measured effect of a known delay.
    ///
    /// The time per operation (1 / throughput) grows linearly with the delay, because the nodes and the generator share
    /// the processors. The pause affects 2 % of requests and lasts half the p99 latency.
    ///
    /// - Parameters:
    ///   - tried: the delay tried, nanoseconds.
    ///   - ratio: the throughput with the delay divided by the throughput without it.
    ///   - atOnce: the number of concurrent operations.
    ///   - p99: the 99th percentile of latency without delay, nanoseconds.
    /// - Returns: nil if the delay had no measurable effect.
    package init?(tried: UInt64, ratio: Double, atOnce: Int, p99: Double) {
        guard ratio > 0, ratio < 0.99, p99.isFinite, p99 > 0 else { return nil }
        let perNanosecond = (1 / ratio - 1) / Double(tried)
        func delay(_ loss: Double) -> UInt64 { UInt64(max(1, ((1 / (1 - loss) - 1) / perNanosecond).rounded())) }
        slower5 = delay(0.05)
        slower10 = delay(0.1)
        pause = UInt64(min(max(p99 / 2, 100_000), 100_000_000))
        pauseEvery = UInt64(max(2, 50 * atOnce))
    }
}
