import Harness
import Verification
import LoadGeneration
import Measurement
import Ranks
import Records

// What records and plans say about a job's hosts.

extension RankJob {
    /// Measures the round trips of pairs of ranks, which also shows that they reach each other.
    func measureRoundTrips(_ pairs: [[Int]]) throws {
        let unknown = pairs.filter { $0[0] != $0[1] && roundTrips[$0] == nil }.uniqued()
        // Few at a time, so that probes don't wait for each other.
        let width = max(1, unknown.count / 16)
        for start in stride(from: 0, to: unknown.count, by: width) {
            let asked = unknown[start...].prefix(width).map { pair in
                (
                    pair,
                    hosts[pair[0]].service.ask(
                        RankMessage(RankHost.Question.roundTrip(hosts[pair[1]].settlement.clock)))
                )
            }
            for (pair, answer) in asked {
                roundTrips[pair] = try answer.wait().value(as: [MachineFloor.Cost?].self)[0]
                guard roundTrips[pair] == nil else { continue }
                throw RankError(
                    "\(exchange.name(of: pair[0])) gets no answer from \(exchange.name(of: pair[1])) at \(address(of: pair[1])); "
                        + "let UDP and TCP pass between the hosts, or choose another network with --interface")
            }
        }
    }

    /// The hops of an operation: from the load to the first node, and from each node to the next.
    private static func hops(of ranks: RankPlacement) -> [[Int]] {
        zip([ranks.load[0]] + ranks.nodes, ranks.nodes).map { [$0, $1] }
    }

    /// Measures the network and the disks that trials will use, one host after the other.
    package func measureFloors(for trials: [PlannedTrial], _ interruption: Interruption) throws {
        let placements = trials.compactMap(\.ranks).uniqued()
        do {
            try measureRoundTrips(placements.flatMap(Self.hops))
            for rank in placements.flatMap(\.nodes) where floors[rank] == nil && !interruption.isRequested {
                floors[rank] = try hosts[rank].service.ask(RankMessage(RankHost.Question.floor)).wait().value()
            }
        } catch {
            guard interruption.isRequested else { throw error }
        }
    }

    package func describeHosts(in measured: inout Measurements) {
        guard let ranks = measured.plan.ranks else { return }
        measured.ranks = ranks.all.map { rank in
            var own = RankRecord(
                rank: rank, hostName: hosts[rank].greeting.hostName, address: address(of: rank),
                machine: machine(of: rank),
                facts: hosts[rank].settlement.facts,
                roundTripNanoseconds: UInt64(roundTrips[[rank, rank == 0 ? 1 : 0]]?.medianNanoseconds ?? 0))
            own.nodes = ranks.nodes.indices.filter { ranks.nodes[$0] == rank }
            own.clients = ranks.load.firstIndex(of: rank).map { measured.plan.clients(ofLoadRank: $0) } ?? 0
            return own
        }
        // A lower bound takes the fastest disk and the shortest hop.
        guard
            var floor = ranks.nodes.compactMap({ floors[$0] }).min(by: {
                $0.sync.medianNanoseconds < $1.sync.medianNanoseconds
            })
        else { return }
        let hops = Self.hops(of: ranks).map { roundTrips[$0] ?? floor.loopbackRoundTrip }
        floor.loopbackRoundTrip = hops.min { $0.medianNanoseconds < $1.medianNanoseconds } ?? floor.loopbackRoundTrip
        if Set(ranks.nodes.map(machine)).count > 1 { floor.syncAmongThree = floor.sync }
        measured.floor = floor
        let systems = ranks.nodes.map { hosts[$0].settlement.facts.fileSystem }
        measured.host?.fileSystem = systems.first { ["tmpfs", "ramfs"].contains($0) } ?? systems[0]
    }

    /// Which host does what, for a dry run.
    package func text(of trials: [PlannedTrial]) -> String {
        let groups = trials.filter { $0.ranks != nil }.orderedGroups {
            "\($0.ranks?.nodes ?? []) \($0.generators) \($0.clients)"
        }
        return groups.map { _, own in
            let rows = hosts.indices.map { rank in
                [
                    "\(rank)", hosts[rank].greeting.hostName, address(of: rank),
                    "\(hosts[rank].settlement.facts.processorCount)", own[0].duties(ofRank: rank),
                ]
            }
            return "\n\n\(own.map(\.variant).uniqued().joined(separator: ", ")):\n"
                + TextTable(header: ["rank", "host", "address", "processors", "part"], rows: rows).text
        }.joined()
    }
}

extension PlannedTrial {
    fileprivate func duties(ofRank rank: Int) -> String {
        let nodes = (ranks?.nodes ?? []).enumerated().filter { $1 == rank }.map { "node \($0.offset)" }
        let load = ranks?.load.firstIndex(of: rank).map(clients(ofLoadRank:)).map {
            "\($0) \($0 == 1 ? "client" : "clients")"
        }
        let duties = (rank == 0 ? ["plan and report"] : []) + [load].compactMap(\.self) + nodes
        return duties.isEmpty ? "none" : duties.joined(separator: ", ")
    }
}
