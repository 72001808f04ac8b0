import ProtocolKit

/// How the simulated network behaves. Without loss, duplication and reordering it acts like TCP: delivery is FIFO, and
/// messages are lost only if the connection breaks, which both ends notice.
public struct NetworkOptions: Sendable, Hashable {
    /// How long a message takes within a region.
    public var delay = DelayDistribution.exponential(
        minimum: .microseconds(50), mean: .microseconds(300), maximum: .milliseconds(10))
    /// The additional delays between regions.
    public var regions = RegionMatrix.lan
    /// Probability that a message between nodes is silently lost, once faults begin.
    public var loss = 0.0
    /// Probability that a message between nodes arrives twice, once faults begin.
    public var duplication = 0.0
    /// Probability that a message between nodes can be overtaken, once faults begin.
    public var reordering = 0.0
    /// Whether varying the network by seed also varies loss, duplication and reordering.
    public var variesMishaps = true
    /// The bandwidth of each direction of a link; 0 for unlimited.
    public var capacityBytesPerSecond = UInt64(0)
    /// The size of a link's send queue. An overflow breaks the connection, as in the real runtime.
    public var queueBytes = UInt64(1) << 20
    /// Longest time until the ends of a broken connection notice, in nanoseconds.
    public var detectionNanoseconds = UInt64.milliseconds(50)
    /// Creates the default network options.
    public init() {}
}

extension SimulationOptions {
    /// Spreads nodes and clients over regions. The times of clients, connections and faults follow the longest round
    /// trip, and so do the defaults of the system's options.
    public mutating func spread(over regions: RegionMatrix) {
        network.regions = regions
        followsPace = true
    }
}
