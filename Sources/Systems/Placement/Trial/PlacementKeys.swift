import Workload

/// The keys of a trial, as hashes.
struct PlacementKeys {
    /// Each key once.
    let hashes: [UInt64]
    /// The sequence of lookups, in which popular keys repeat.
    let lookups: [UInt64]

    init(_ plan: PlacementPlan, count: Int) throws(PlacementError) {
        var generator = SeededGenerator(seed: plan.seed)
        let hashes = (0..<count).map { _ in XXHash64.hash(generator.next()) }
        self.hashes = hashes
        guard plan.distribution != .uniform else {
            lookups = hashes
            return
        }
        guard var sampler = try? KeySampler(plan.distribution, keyCount: count) else {
            throw .unsupported(function: "a placement trial", operation: "draw keys as \(plan.distribution)")
        }
        lookups = (0..<count).map { _ in hashes[sampler.next(&generator)] }
    }
}
