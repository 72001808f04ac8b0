import ProtocolKit

// A delay that began at once would be a gap in the heartbeats, and could cost a leader that the delay itself doesn't.
extension Surroundings {
    /// The time between two steps of the ramp.
    package static let rampStepNanoseconds = UInt64.milliseconds(10)

    /// The surroundings that lead up to these, one for each step. A round trip grows by up to half a step each time, unless
    /// that would take more than 10 s.
    package var ramp: [Surroundings] {
        let count = min(1_000, 2 * longestRoundTrip / Self.rampStepNanoseconds + 1)
        return (0..<count).dropFirst().map { step in
            var part = Surroundings()
            part.roundTripNanoseconds = roundTripNanoseconds / count * step
            part.jitterNanoseconds = jitterNanoseconds / count * step
            part.regions = regions.map { $0.map { $0 / count * step } }
            return part
        }
    }
}
