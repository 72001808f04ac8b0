@testable import Placement

/// Nodes numbered from 0.
func someNodes(_ count: Int, weights: [Int] = [1]) -> [PlacementNode] {
    (0..<count).map { PlacementNode(id: PlacementNodeID(rawValue: UInt32($0)), weight: weights[$0 % weights.count]) }
}

extension PlacementNodeID: ExpressibleByIntegerLiteral {
    /// The node with this number.
    public init(integerLiteral value: UInt32) { self.init(rawValue: value) }
}

/// Hashes that look random and are always the same.
func someHashes(_ count: Int) -> [UInt64] { (0..<UInt64(count)).map { XXHash64.hash($0) } }
