import ByteCoding
import ProtocolKit

// The work that a node does at each heartbeat.
extension DatabaseNode {
    mutating func tick(_ effects: inout NodeEffects) {
        prune(&effects)
        let catalogue = store.catalogue
        for place in store.groups.indices {
            if store.groups[place].role == .leader {
                store.groups[place].tend(catalogue, &host, &effects)
                store.groups[place].beat(&host, &effects)
            } else {
                store.groups[place].watchLeader(&host, &effects)
            }
        }
        if host.now >= churn.due { reshapeAtRandom(catalogue, &effects) }
        tendTransfers(&effects)
        isHeartbeatDue = true
        effects.setTimer(Self.tickTimer, at: host.now + host.options.tick)
    }

    /// Drops the groups that later ones have taken over from.
    mutating func prune(_ effects: inout NodeEffects) {
        guard prunedThrough < store.groups[0].applied else { return }
        prunedThrough = store.groups[0].applied
        let obsolete = store.groups.indices.filter { store.catalogue.isObsolete(store.groups[$0].id) }
        guard !obsolete.isEmpty else { return }
        for place in obsolete {
            store.groups[place].stepDown(&host, &effects)
            store.groups[place].abandonProposals(&effects)
        }
        // After a restart the catalogue must still show why the groups are gone.
        host.log(.applied, GroupMark(.catalogue, store.groups[0].appliedMark).encoded(), &effects)
        host.log(.pruned, Bytes(), &effects)
        store.prune()
    }

    /// Splits a partition that the node leads, or moves it. A move replaces one member if there is a node to spare, and
    /// changes the leader.
    private mutating func reshapeAtRandom(_ catalogue: PartitionMap, _ effects: inout NodeEffects) {
        let led = store.groups.indices.dropFirst().filter {
            store.groups[$0].role == .leader && store.groups[$0].state.child == nil
        }
        if !led.isEmpty {
            let place = led[host.random.below(led.count)]
            var members = store.groups[place].members
            let spare = (0..<UInt32(host.nodes)).map(NodeID.init).filter {
                host.isAlive($0) && !members.contains($0)
            }
            let first = members.removeFirst()
            members.append(spare.isEmpty ? first : spare[host.random.below(spare.count)])
            if host.random.chance(0.5) {
                store.groups[place].split(within: catalogue, &host, &effects)
            } else {
                store.groups[place].run(
                    .reshape(position: store.groups[place].id.start, members: members), &host, &effects)
            }
        }
        churn.count += 1
        let pause = churn.count == host.options.churnLimit ? nil : host.options.churnPause
        churn.due = pause.map { host.now + $0 } ?? .max
    }
}
