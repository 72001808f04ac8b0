/// Bounds on a reference clock at each time of the local one, from probes (Cristian 1989).
///
/// A probe's answer was made between its sending and its arrival, whatever the delays in each direction. Between probes
/// the bounds widen by the most that two clocks are taken to drift: ntpd slews each by at most 500 ppm. Probes
/// that need more drift than that are noticed.
///
/// chrony may slew faster, and a small excess can go unnoticed. Configure it with `maxslewrate 500`.
package struct ClockBounds: Sendable {
    /// The reference clock minus the local one lies in `low...high` at a local time.
    private struct Sample {
        var time: UInt64
        var low: Int64
        var high: Int64

        func moved(to other: UInt64) -> Sample {
            let drift = ClockBounds.drift(over: max(time, other) - min(time, other))
            return Sample(time: other, low: low - drift, high: high + drift)
        }

        func narrowed(by neighbour: Sample) -> Sample {
            let other = neighbour.moved(to: time)
            return Sample(time: time, low: max(low, other.low), high: min(high, other.high))
        }
    }

    /// The most by which two clocks' rates differ, in parts per million.
    package static let driftPerMillion: UInt64 = 1_000

    private var samples: [Sample] = []
    /// Whether the probes show more drift than is assumed, so that the bounds may be wrong.
    package private(set) var isContradicted = false

    package init() {}

    /// The bounds of the reference clock itself.
    package static let exact: ClockBounds = {
        var bounds = ClockBounds()
        bounds.isExact = true
        return bounds
    }()
    private var isExact = false

    package var isKnown: Bool { isExact || !samples.isEmpty }

    private static func drift(over nanoseconds: UInt64) -> Int64 {
        Int64(nanoseconds / (1_000_000 / driftPerMillion)) + 1
    }

    /// Adds a probe. One that was sent before the last is ignored.
    package mutating func add(sent: UInt64, reference: UInt64, received: UInt64) {
        guard sent <= received, sent >= samples.last?.time ?? 0 else { return }
        var sample = Sample(
            time: sent, low: Int64(bitPattern: reference &- received) - Self.drift(over: received - sent),
            high: Int64(bitPattern: reference &- sent))
        if let last = samples.last {
            let narrowed = sample.narrowed(by: last)
            guard narrowed.low <= narrowed.high else {
                isContradicted = true
                return samples.append(sample)
            }
            sample = narrowed
            // The probes of a burst become one sample.
            if sent - last.time < 2_000_000 { samples.removeLast() }
        }
        samples.append(sample)
        for place in samples.indices.dropLast().reversed() {
            let (before, after) = (samples[place], samples[place].narrowed(by: samples[place + 1]))
            guard after.low <= after.high, (after.low, after.high) != (before.low, before.high) else { break }
            samples[place] = after
        }
    }

    /// The earliest and the latest time of the reference clock at a local time.
    ///
    /// - Precondition: ``isKnown``.
    package func reference(at time: UInt64) -> (earliest: UInt64, latest: UInt64) {
        if isExact { return (time, time) }
        var (low, high) = (0, samples.count - 1)
        while low < high {
            let middle = (low + high) / 2
            if samples[middle].time < time { low = middle + 1 } else { high = middle }
        }
        let found = samples[low].moved(to: time).narrowed(by: samples[max(0, low - 1)])
        return (time &+ UInt64(bitPattern: found.low), time &+ UInt64(bitPattern: found.high))
    }

    /// The best estimate of the local time at a time of the reference clock that is near the present.
    package func local(at reference: UInt64) -> UInt64 {
        guard let last = samples.last else { return reference }
        return reference &- UInt64(bitPattern: last.low + (last.high - last.low) / 2)
    }
}
