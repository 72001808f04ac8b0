/// A trial's position in a paired comparison, which lets it be analysed from its record alone.
public struct PairedPlace: Sendable, Hashable, Codable {
    /// One side of a comparison.
    public enum Arm: String, Sendable, Hashable, Codable, CaseIterable {
        /// The side that the other is compared with: the earlier variant, build or state.
        case a = "A"
        case b = "B"
        /// A second instance of A; any difference between the two is measurement error.
        case control = "A'"
    }

    /// The side that the trial belongs to.
    public var arm: Arm
    /// The side in words: a variant, or a build.
    public var label: String
    /// The block, from 1; block 0 warms the machine up and is left out of the analysis. Trials of one block and cell
    /// are neighbours in time and are compared with each other.
    public var block: Int
    /// The combination of settings, from 1.
    public var cell: Int
    /// The number of turns in which the trial was measured, or nil if it ran alone.
    public var turns: Int?
    /// True if the comparison ends as soon as it is decided; otherwise nil.
    package var isSequential: Bool?

    /// Creates a place.
    public init(arm: Arm, label: String, block: Int, cell: Int, turns: Int? = nil) {
        self.arm = arm
        self.label = label
        self.block = block
        self.cell = cell
        self.turns = turns
    }

    /// Whether the trial only warmed the machine up.
    public var isWarmUp: Bool { block == 0 }
}
