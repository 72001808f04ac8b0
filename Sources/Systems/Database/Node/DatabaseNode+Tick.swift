import ByteCoding
import ProtocolKit

// The work that a node does at each heartbeat.
extension DatabaseNode {
    mutating func tick(_ effects: inout NodeEffects) {
        prune(&effects)
        let catalogue = store.catalogue
        for place in store.groups.indices {
            if store.groups[place].role == .leader {
                store.groups[place].tend(catalogue, &station, &effects)
                store.groups[place].beat(&station, &effects)
            } else {
                store.groups[place].watchLeader(&station, &effects)
            }
        }
        if station.now >= churn.due { reshapeAtRandom(catalogue, &effects) }
        tendTransfers(&effects)
        isHeartbeatDue = true
        effects.setTimer(Self.tickTimer, at: station.now + station.options.tick)
    }

    /// Drops the groups that later ones have taken over from.
    mutating func prune(_ effects: inout NodeEffects) {
        guard prunedThrough < store.groups[0].applied else { return }
        prunedThrough = store.groups[0].applied
        let obsolete = store.groups.indices.filter { store.catalogue.isObsolete(store.groups[$0].id) }
        guard !obsolete.isEmpty else { return }
        for place in obsolete {
            store.groups[place].stepDown(&station, &effects)
            store.groups[place].abandonProposals(&effects)
        }
        // After a restart the catalogue must still show why the groups are gone.
        station.log(.applied, GroupMark(.catalogue, store.groups[0].appliedMark).encoded(), &effects)
        station.log(.pruned, Bytes(), &effects)
        store.prune()
    }

    /// Splits a partition that the node leads, or moves it. A move replaces one member if there is a node to spare, and
    /// changes the leader.
    private mutating func reshapeAtRandom(_ catalogue: PartitionMap, _ effects: inout NodeEffects) {
        let led = store.groups.indices.dropFirst().filter {
            store.groups[$0].role == .leader && store.groups[$0].state.heir == nil
        }
        if !led.isEmpty {
            let place = led[station.random.below(led.count)]
            var members = store.groups[place].members
            let spare = (0..<UInt32(station.nodes)).map(NodeID.init).filter {
                station.isAlive($0) && !members.contains($0)
            }
            let first = members.removeFirst()
            members.append(spare.isEmpty ? first : spare[station.random.below(spare.count)])
            if station.random.chance(0.5) {
                store.groups[place].split(within: catalogue, &station, &effects)
            } else {
                store.groups[place].run(
                    .reshape(position: store.groups[place].id.start, members: members), &station, &effects)
            }
        }
        churn.count += 1
        let pause = churn.count == station.options.churnLimit ? nil : station.options.churnPause
        churn.due = pause.map { station.now + $0 } ?? .max
    }
}
