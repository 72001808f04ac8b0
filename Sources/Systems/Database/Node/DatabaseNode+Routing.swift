import ProtocolKit

// Finding the leader for a request or another group's command.
extension DatabaseNode {
    private enum Route {
        /// The node leads the group at this place.
        case here(Int)
        case node(NodeID)
        case unknown
    }

    /// How often a command is sent on. Its origin repeats one that is lost.
    static let mostHops: UInt8 = 3

    /// - Parameter position: nil for the catalogue's group.
    private func route(to position: UInt64?) -> Route {
        guard let position else { return route(toGroupAt: 0) }
        guard let place = store.place(covering: position) else {
            return route(among: store.groups[0].state.catalogue.partitions[store.catalogue.place(of: position)].members)
        }
        guard store.groups[place].state.isRetired, host.options.fault != .keepOldRange else {
            return route(toGroupAt: place)
        }
        return route(among: store.groups[place].state.child?.partition.members ?? [])
    }

    private func route(toGroupAt place: Int) -> Route {
        guard store.groups[place].role != .leader else { return .here(place) }
        return store.groups[place].leader.map { .node($0) } ?? .unknown
    }

    private func route(among members: [NodeID]) -> Route {
        members.first { $0 != host.id && host.isAlive($0) }.map { .node($0) } ?? .unknown
    }

    mutating func accept(_ request: DatabaseRequest, _ token: RequestToken, _ effects: inout NodeEffects) {
        if case .partitions = request.action {
            return effects.reply(DatabaseResponse(answer: .partitions(listing)), to: token)
        }
        if let reason = objection(to: request) { return effects.reply(.refusal(.rejected(reason)), to: token) }
        switch route(to: request.position(by: store.partitioning)) {
        case .here(let place): store.groups[place].serve(request, token, &host, &effects)
        case .node(let leader):
            effects.count(.redirected)
            effects.reply(.refusal(.redirect(leader)), to: token)
        case .unknown: effects.reply(.refusal(.noLeader), to: token)
        }
    }

    private func objection(to request: DatabaseRequest) -> String? {
        switch request.action {
        case .range where store.partitioning == .hash: "keys are partitioned by hash; a scan needs the option by=range"
        case .split where store.catalogue.partitions.count >= PartitionMap.mostPartitions:
            "there are \(PartitionMap.mostPartitions) partitions already"
        case .move(_, let members) where !Partition.areMembers(members, of: host.nodes):
            "the members are different nodes from 0 to \(host.nodes - 1)"
        case .move(_, let members) where members.count(where: host.isAlive) <= members.count / 2:
            "most of these nodes are down or out of reach"
        case .read(let time, _), .prewrite(let time, _, _), .commitOne(let time, _): objection(to: time)
        case .commit(let decision): objection(to: decision.commit)
        default: nil
        }
    }

    /// A timestamp from the future would hide later commits, or keep transactions from locking.
    private func objection(to time: UInt64) -> String? {
        ReadClock.isPlausible(time, in: store.groups[0].term) ? nil : "\(time) was never issued; get one with TIMESTAMP"
    }

    private var listing: PartitionListing {
        let entries = store.catalogue.partitions.map { partition in
            switch route(to: partition.id.start) {
            case .here: (partition, host.id)
            case .node(let leader): (partition, leader)
            case .unknown: (partition, partition.members[0])
            }
        }
        return PartitionListing(partitioning: store.partitioning, entries: entries)
    }

    mutating func deliver(_ command: Command, hops: UInt8, _ effects: inout NodeEffects) {
        switch route(to: command.position(by: store.partitioning)) {
        case .here(let place): store.groups[place].run(command, &host, &effects)
        case .node(let leader) where hops > 0:
            host.send(
                GroupMessage(group: .catalogue, term: .zero, body: .command(command, hops: hops - 1)), to: leader,
                &effects)
        case .node, .unknown: break
        }
    }
}
