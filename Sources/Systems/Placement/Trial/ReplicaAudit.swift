/// Checks replica sets.
struct ReplicaAudit {
    /// The mean time to compute one replica set, in nanoseconds.
    private(set) var nanosecondsMean: Double
    private var repeated = 0
    private var wrongSize = 0
    private var wrongLeader = 0
    private var narrow = 0

    /// The maximum number of sets to check, since each takes quadratic time.
    private static var sampleSize: Int { 20_000 }

    init<Function: PlacementFunction>(
        _ function: Function, keyHashes: [UInt64], owners: PlacementOwners, count: Int
    ) {
        var replicas: [PlacementNodeID] = []
        replicas.reserveCapacity(count)
        let sample = keyHashes.prefix(Self.sampleSize)
        let start = monotonicNanoseconds()
        var checksum: UInt64 = 0
        for hash in sample {
            function.replicas(forKeyHash: hash, count: count, into: &replicas)
            checksum &+= UInt64(replicas.last?.rawValue ?? 0)
        }
        nanosecondsMean = Double(monotonicNanoseconds() - start) / Double(sample.count)
        check(function, sample, owners, count: count)
    }

    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    private mutating func check(
        _ function: some PlacementFunction, _ sample: ArraySlice<UInt64>, _ owners: PlacementOwners, count: Int
    ) {
        var replicas: [PlacementNodeID] = []
        let expected = min(count, function.nodes.count)
        let zones = function.roster.zones
        for (index, hash) in sample.enumerated() {
            function.replicas(forKeyHash: hash, count: count, into: &replicas)
            if Set(replicas).count != replicas.count { repeated += 1 }
            if replicas.count != expected { wrongSize += 1 }
            if replicas.first != owners.ids[index] { wrongLeader += 1 }
            if zones.matter, zones.count(of: replicas) < min(zones.count, expected) { narrow += 1 }
        }
    }

    var checks: [PlacementCheck] {
        [
            PlacementCheck(property: .replicasDistinct, measured: Double(repeated), bound: 0),
            PlacementCheck(property: .replicasComplete, measured: Double(wrongSize), bound: 0),
            PlacementCheck(property: .replicasLedByPrimary, measured: Double(wrongLeader), bound: 0),
            PlacementCheck(property: .replicasSpreadOverZones, measured: Double(narrow), bound: 0),
        ]
    }
}
