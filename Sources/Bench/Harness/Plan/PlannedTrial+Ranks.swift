import LoadGeneration
import Records

extension PlannedTrial {
    /// The generators of the load rank at a position.
    package func generators(ofLoadRank place: Int) -> Range<Int> {
        place * (threads ?? 1)..<(place + 1) * (threads ?? 1)
    }

    package func clients(ofLoadRank place: Int) -> Int {
        generators(ofLoadRank: place).reduce(0) {
            $0 + LoadShare(generator: $1, of: generators, clients: clients).clients.count
        }
    }

    /// Sets the ranks, without generators that would have no client.
    package mutating func setRanks(_ placement: RankPlacement) {
        let load = Array(placement.load.prefix(clients))
        let most = min(threads ?? 1, clients / load.count)
        (ranks, threads) = (RankPlacement(nodes: placement.nodes, load: load), most > 1 ? most : nil)
    }

    /// Gives trials of different plans the load ranks that they have in common.
    ///
    /// - Parameter isLocal: whether the trials start servers on rank 0's loopback, so that no other rank has a part.
    package static func equaliseRanks(_ trials: inout [PlannedTrial], isLocal: Bool) {
        let hosts = Set(trials.flatMap { $0.ranks?.nodes ?? [] })
        for place in trials.indices {
            guard var ranks = trials[place].ranks, !isLocal else {
                trials[place].ranks = nil
                continue
            }
            let free = ranks.load.filter { !hosts.contains($0) || ranks.nodes.contains($0) }
            if !free.isEmpty { ranks.load = free }
            trials[place].setRanks(ranks)
        }
    }
}

extension RankPlacement {
    /// The ranks that make load, and then those that only host nodes.
    package var inOrderOfParts: [Int] { (load + nodes).uniqued() }
}
