/// The knee of a latency-throughput curve: the measured point with the most throughput for its latency, Kleinrock's
/// *power* ("Power and deterministic rules of thumb for probabilistic problems in computer communications", ICC 1979).
/// Beyond it latency grows faster than throughput does. For M/M/1 it lies at half of the capacity.
///
/// - Returns: the index of the point; nil if no point has positive latency.
public func knee(of curve: [(throughput: Double, latency: Double)]) -> Int? {
    curve.indices.filter { curve[$0].latency > 0 }
        .max { curve[$0].throughput / curve[$0].latency < curve[$1].throughput / curve[$1].latency }
}

/// A point of a latency-throughput curve.
public struct CurvePoint: Sendable, Hashable {
    /// Operations per second.
    public var throughput: Double
    /// The latency, in any unit.
    public var latency: Double

    /// Creates a point.
    public init(throughput: Double, latency: Double) {
        self.throughput = throughput
        self.latency = latency
    }
}

/// The index of the point with the most throughput for its latency; nil if no point has positive latency.
@_disfavoredOverload
public func knee(of curve: [CurvePoint]) -> Int? { knee(of: curve.map { ($0.throughput, $0.latency) }) }
