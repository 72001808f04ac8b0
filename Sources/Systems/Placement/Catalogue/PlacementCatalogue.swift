import ProtocolKit

/// The placement functions that can be selected by name.
public enum PlacementCatalogue {
    /// All of them, in the order in which they are listed.
    public static let entries: [PlacementEntry] = [
        PlacementEntry(Modulo.self),
        PlacementEntry(HashSlots.self).noting(.hashSlots),
        PlacementEntry(ConsistentHashRing.self),
        PlacementEntry(Ketama.self).noting(.ketama),
        PlacementEntry(BucketPlacement<JumpBuckets>.self).noting(.jumpHash),
        PlacementEntry(BucketPlacement<JumpBackBuckets>.self).noting(.jumpBackHash),
        PlacementEntry(Rendezvous.self),
        PlacementEntry(Maglev.self).noting(.maglev),
        PlacementEntry(MultiProbe.self),
        PlacementEntry(BucketPlacement<AnchorBuckets>.self).noting(.removedBuckets),
        PlacementEntry(BucketPlacement<DXBuckets>.self).noting(.removedBuckets),
        PlacementEntry(BucketPlacement<MementoBuckets>.self).noting(.removedBuckets),
        PlacementEntry(boundedLoadsOver: ConsistentHashRing.self).noting(.boundedLoads),
        PlacementEntry(boundedLoadsOver: BucketPlacement<JumpBuckets>.self).noting(.boundedLoads),
    ]

    /// The entry called `name`.
    ///
    /// - Throws: ``PlacementError/unknownFunction(name:known:)``, which lists the valid names.
    public static func entry(named name: String) throws(PlacementError) -> PlacementEntry {
        guard let entry = entries.first(where: { $0.descriptor.name == name }) else {
            throw .unknownFunction(name: name, known: entries.map(\.descriptor.name))
        }
        return entry
    }

    /// The capabilities of each function, as the Markdown table of `Documentation/reference/placement.md`.
    public static var capabilities: [String] {
        [
            "| algorithm | removes | weights | capacity | one change moves | same places after a return | lookup time |",
            "|---|---|---|---|---|---|---|",
        ]
            + entries.map(\.facts).map { facts in
                "| `\(facts.name)` | \(facts.removal.rawValue) | \(facts.takesWeights ? "yes" : "no") "
                    + "| \(facts.hasFixedCapacity ? "fixed" : "grows") | \(facts.movement.rawValue) "
                    + "| \(facts.afterReturn.rawValue) | \(facts.lookup.rawValue) |"
            }
    }
}
