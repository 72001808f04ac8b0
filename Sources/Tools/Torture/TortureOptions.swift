import Harness
import ProtocolKit

/// Which systems are tortured, for how long and where.
package struct TortureOptions: Sendable {
    package var catalogue: SystemCatalogue
    /// The systems, used in rotation, one per round.
    package var variants: [Variant]
    /// How long the run may take, in nanoseconds; the round under way is finished.
    package var nanoseconds: UInt64
    /// How long the faults of one round go on, in nanoseconds.
    package var roundNanoseconds: UInt64 = .seconds(8)
    /// The faults to use; not empty.
    package var torments = Torment.allCases
    /// The seed of all random choices; the rest is left to the machine's timing.
    package var seed: UInt64
    /// The folder for logs, which are kept for rounds with findings.
    package var folder: String
    package var executable: String
    /// A planted fault of the log, for tests.
    package var skipsSync = false

    package init(
        catalogue: SystemCatalogue, variants: [Variant], nanoseconds: UInt64, seed: UInt64, folder: String,
        executable: String
    ) {
        self.catalogue = catalogue
        self.variants = variants
        self.nanoseconds = nanoseconds
        self.seed = seed
        self.folder = folder
        self.executable = executable
    }
}
