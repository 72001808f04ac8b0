import ProtocolKit

/// The round-trip times between regions. Nodes and clients are placed round-robin: node 0 and client 0 in the first
/// region, node 1 and client 1 in the second, and so on.
public struct RegionMatrix: Sendable, Hashable {
    /// The name of the matrix.
    public let name: String
    /// The regions' names, in the order in which nodes are placed.
    public let regions: [String]
    /// Round trips in nanoseconds between regions, by row and column. A message takes half a round trip, plus the delay
    /// of ``NetworkOptions/delay``.
    public let roundTrips: [[UInt64]]
    /// The mean extra delay of a path, as a share of its shortest time.
    public let jitter: Double

    /// Creates a matrix. `roundTrips` must be square, with one row per region.
    public init(name: String, regions: [String], roundTrips: [[UInt64]], jitter: Double = 0.02) {
        precondition(roundTrips.count == regions.count && roundTrips.allSatisfy { $0.count == regions.count })
        self.name = name
        self.regions = regions
        self.roundTrips = roundTrips
        self.jitter = jitter
    }

    /// The region of a node or client.
    public func place(of number: Int) -> Int { number % regions.count }

    /// Shortest time of a message between two nodes or clients, in nanoseconds.
    public func delay(from: Int, to: Int) -> UInt64 { roundTrips[place(of: from)][place(of: to)] / 2 }

    /// The longest round trip in nanoseconds.
    public var longestRoundTrip: UInt64 { roundTrips.joined().max() ?? 0 }
}

extension RegionMatrix {
    /// The built-in matrices.
    public static let named = [lan, threeRegions, fiveRegions]

    /// The named matrix, or nil.
    public static func named(_ name: String) -> RegionMatrix? { named.first { $0.name == name } }

    /// One data centre: nothing is added to the network's own delay.
    public static let lan = RegionMatrix(name: "lan", regions: ["here"], roundTrips: [[0]])

    /// Both coasts of North America and western Europe.
    public static let threeRegions = azure("three-regions", first: 3)

    /// North America, western Europe, Japan and Brazil.
    public static let fiveRegions = azure("five-regions", first: 5)

    /// Medians in milliseconds of the 30 days to 19 June 2024, from Azure's network round-trip latency statistics.
    private static func azure(_ name: String, first count: Int) -> RegionMatrix {
        let regions = ["east-us", "west-us-2", "west-europe", "japan-east", "brazil-south"]
        let medians: [[UInt64]] = [
            [0, 69, 90, 170, 119],
            [69, 0, 154, 100, 183],
            [90, 154, 0, 251, 186],
            [170, 100, 251, 0, 278],
            [119, 183, 186, 278, 0],
        ]
        return RegionMatrix(
            name: name, regions: Array(regions.prefix(count)),
            roundTrips: medians.prefix(count).map { row in row.prefix(count).map { .milliseconds($0) } })
    }
}
