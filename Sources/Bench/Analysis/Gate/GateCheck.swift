/// The checks of a gate.
public struct GateCheck: Sendable {
    /// The kinds of comparison, from the strictest to the most lenient.
    public enum Kind: String, Sendable, Codable, CaseIterable {
        /// Figures of the simulator, which are equal on every machine and in every run.
        case exact
        /// Two builds on one machine in one run, in interleaved pairs.
        case paired
        /// A new run compared with a stored baseline or fixed bounds.
        case stored
    }
}
