/// The description and the capabilities of a placement function.
public struct PlacementFacts: Sendable, Equatable {
    /// Which node may be removed.
    public enum Removal: String, Sendable, CaseIterable {
        /// Any node.
        case anyNode = "any node"
        /// Only the one that was added last.
        case lastNode = "the last node"
    }

    /// Which keys move when one node joins or leaves.
    public enum Movement: String, Sendable, CaseIterable {
        /// Only the keys that a new node receives or a removed node held.
        case minimal
        /// The minimal set of keys and a few others.
        case nearlyMinimal = "nearly minimal"
        /// Nearly all keys.
        case nearlyAll = "nearly all keys"
    }

    /// Whether the original placement is restored when a node leaves and rejoins.
    public enum Return: String, Sendable, CaseIterable {
        /// Always restored, regardless of the order of changes.
        case always = "yes"
        /// Restored if nodes return in the reverse of the order in which they left.
        case inReverseOrder = "in reverse order"
        /// Not restored.
        case never = "no"
    }

    /// How the time of a lookup grows with the number of nodes.
    public enum Growth: String, Sendable, CaseIterable {
        /// O(1).
        case constant
        /// O(log n).
        case logarithmic
        /// O(n): a lookup visits every node.
        case linear
    }

    /// The name on the command line and in reports.
    public let name: String
    /// A description in one line.
    public let summary: String
    /// The paper or program that it comes from.
    public let source: String
    /// Which node may be removed.
    public let removal: Removal
    /// Whether nodes may have different weights.
    public let takesWeights: Bool
    /// Whether the maximum number of nodes is fixed at creation.
    public let hasFixedCapacity: Bool
    /// Which keys move when one node joins or leaves.
    public let movement: Movement
    /// Whether the original placement is restored when a node leaves and rejoins.
    public let afterReturn: Return
    /// How the time of a lookup grows with the number of nodes.
    public let lookup: Growth
    /// The default hash function for text keys.
    public let keyHash: KeyHash
    /// Whether integer keys are used directly, without hashing.
    public let takesIntegers: Bool

    /// Creates the facts of a function.
    public init(
        name: String, summary: String, source: String, removal: Removal = .anyNode, takesWeights: Bool = false,
        hasFixedCapacity: Bool = false, movement: Movement = .minimal, afterReturn: Return = .always,
        lookup: Growth = .constant, keyHash: KeyHash = .xxhash64, takesIntegers: Bool = false
    ) {
        self.name = name
        self.summary = summary
        self.source = source
        self.removal = removal
        self.takesWeights = takesWeights
        self.hasFixedCapacity = hasFixedCapacity
        self.movement = movement
        self.afterReturn = afterReturn
        self.lookup = lookup
        self.keyHash = keyHash
        self.takesIntegers = takesIntegers
    }
}
