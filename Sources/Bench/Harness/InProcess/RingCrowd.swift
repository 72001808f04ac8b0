import Measurement

/// A ring with so many nodes that some share a point, if its hash has only 32 bits. Their order may then matter.
struct RingCrowd {
    struct Findings {
        var nodes = 0
        var keys = 0
        var lookups = 0
        /// The keys that another process has placed differently, which got the nodes in reverse.
        var reordered = 0
        /// The keys that moved between other nodes when some left.
        var strays = 0
    }

    /// With 160 points for each node, about 12 points are shared, and about 7 of these keys fall on them.
    var mostNodes = 2_048
    var mostKeys = 200_000
    /// For the additions, the lookups and the removals, each. A slow ring gets fewer.
    var nanoseconds = UInt64.seconds(2)

    /// - Parameter start: gives an empty ring in a new process.
    func examine(comparingOrders: Bool, seed: UInt64, start: () throws -> any NamedRing) throws -> Findings {
        let ring = try start()
        let members = try fill(ring, seed: seed)
        let before = try owners(in: ring, of: mostKeys, until: MonotonicClock.now() + nanoseconds)
        var found = Findings(nodes: members.count, keys: before.count, lookups: 2 * before.count)
        if comparingOrders {
            let other = try start()
            for name in members.reversed() { try other.add(name) }
            found.reordered = zip(before, try owners(in: other, of: before.count)).count(where: !=)
            found.lookups += before.count
        }
        let end = MonotonicClock.now() + nanoseconds
        var gone: Set<String> = []
        for name in members.prefix(members.count / 2) {
            guard MonotonicClock.now() < end, try ring.remove(name) else { break }
            gone.insert(name)
        }
        found.strays = zip(before, try owners(in: ring, of: before.count)).count { $0 != $1 && !gone.contains($0) }
        return found
    }

    private func fill(_ ring: any NamedRing, seed: UInt64) throws -> [String] {
        let end = MonotonicClock.now() + nanoseconds
        var members: [String] = []
        repeat {
            members.append("crowd-\(seed)-\(members.count)-node")
            try ring.add(members[members.count - 1])
            // A ring may do its work only at the next lookup.
            if members.count.nonzeroBitCount == 1 { _ = try owners(in: ring, of: 1) }
        } while members.count < 2 || (members.count < mostNodes && MonotonicClock.now() < end)
        return members
    }

    private func owners(in ring: any NamedRing, of count: Int, until end: UInt64 = .max) throws -> [String] {
        var owners: [String] = []
        repeat {
            let batch = min(max(16, owners.count), 5_000, count - owners.count)
            let keys = (owners.count..<owners.count + batch).map { "key-\($0)" }
            owners += try ring.nodes(of: keys[...])
        } while owners.count < count && MonotonicClock.now() < end
        return owners
    }
}
