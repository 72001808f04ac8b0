import ProtocolKit

/// The groups of adapters that hold a trial's abandoned locks, one after the other.
///
/// A library's next renewal could repair a lease that a fault has lost. So a group stops when a fault strikes.
package struct HolderShifts: Equatable {
    package static let mostAdapters = 12
    /// Each group reaches so many nodes, since some may be down.
    private static let mostNodes = 3
    /// Each adapter may open many connections, which running servers need for their own clients.
    private static let ofDrill = (mostAdapters: 3, width: 1, spares: 1)

    /// The number of adapters in each group.
    package let width: Int
    /// The positions of the faults at which the next group takes over.
    package let changes: Set<Int>
    /// Whether they are killed in the end, as the faults do with holders. A lock may end only with its connection.
    package let areKilled: Bool
    /// The adapters besides those groups. One may serve a request at a time, and a crash or a race needs several.
    package let spares: Int
    /// How many of the spares ask for a lock that stays held, each through another node.
    package let standingRivals: Int

    package init(_ plan: PlannedTrial) {
        let usual = (mostAdapters: Self.mostAdapters, width: max(1, min(plan.nodes, Self.mostNodes)), spares: 6)
        let bounds = plan.isDrill ? Self.ofDrill : usual
        width = plan.hasBusyHolders ? 0 : bounds.width
        standingRivals = plan.hasBusyHolders && !plan.isDrill ? min(plan.nodes, PlannedTrial.standingRivals.count) : 0
        spares = bounds.spares + standingRivals
        areKilled = !plan.stakesLocks && !plan.pausesClient
        let faults = plan.faults
        let crashes = faults.indices.filter { faults[$0].command != nil || faults[$0].form?.killedNode != nil }
        // A node that rejoins may lose the leases that it has missed.
        let others = faults.indices.filter {
            faults[$0].threatensState
                || (plan.nodes > 1 && faults[$0].form?.isEnding == true && !faults[$0].namesHolder)
        }
        let byNeed = crashes.prefix(1) + crashes.suffix(1) + crashes + others
        let moments = byNeed.map { Self.first(strikingWith: $0, in: faults) }.uniqued()
        changes = Set(moments.prefix(bounds.mostAdapters / bounds.width - 1))
    }

    package var adapters: Int { width * (changes.count + 1) }
    package var allAdapters: Int { adapters + spares }

    private static func first(strikingWith place: Int, in faults: [TimedFault]) -> Int {
        let time = faults[place].afterNanoseconds
        return faults.firstIndex { $0.afterNanoseconds == time } ?? place
    }
}
