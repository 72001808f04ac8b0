import Harness
import Records

extension Terminal {
    /// Prints a plan, and what its trials would put on running servers. Beside JSON, that goes to standard error.
    static func write(plan: String, of trials: [PlannedTrial], isJSON: Bool) throws {
        let footprints = try SystemCatalogue.offered.footprints(of: trials)
        guard !footprints.isEmpty else { return try write(plan) }
        guard isJSON else { return try write(plan + "\n\n" + footprints) }
        note(footprints)
        try write(plan)
    }
}
