/// A trial's position in a paired comparison, which lets it be analysed from its record alone.
package struct PairedPlace: Sendable, Hashable, Codable {
    package enum Arm: String, Sendable, Hashable, Codable, CaseIterable {
        /// The side that the other is compared with: the earlier variant, build or state.
        case a = "A"
        case b = "B"
        /// A second instance of A; any difference between the two is measurement error.
        case control = "A'"
    }

    package var arm: Arm
    /// The side in words: a variant, or a build.
    package var label: String
    /// The block, from 1; block 0 warms the machine up and is left out of the analysis. Trials of one block and cell
    /// are neighbours in time and are compared with each other.
    package var block: Int
    /// The combination of settings, from 1.
    package var cell: Int
    /// The number of turns in which the trial was measured, or nil if it ran alone.
    package var turns: Int?

    package init(arm: Arm, label: String, block: Int, cell: Int, turns: Int? = nil) {
        self.arm = arm
        self.label = label
        self.block = block
        self.cell = cell
        self.turns = turns
    }

    /// Whether the trial only warmed the machine up.
    package var isWarmUp: Bool { block == 0 }
}
