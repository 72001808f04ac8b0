import Measurement

/// A ring in which some nodes share a point, if its hash has only 32 bits. Their order may then matter.
struct RingCrowd {
    struct Move {
        let key: String
        let from: String
        let to: String
    }

    struct Findings {
        var nodes = 0
        var keys = 0
        var lookups = 0
        /// The keys that another process has placed differently, which got the nodes in reverse.
        var reordered: [Move] = []
        /// The keys that moved between other nodes when some left.
        var strays: [Move] = []
        /// The first answer that named no member.
        var stranger: String?
    }

    /// The ring didn't take all nodes, and seems to have a capacity.
    struct Refusal: Error {
        let cause: any Error
    }

    /// Pairs of names that collide in ketama, CRC-32, FNV-1a, FNV-1 and Java's `hashCode`. Each has one in either half.
    static let twins = RingCrowd(
        names: [
            "cache806", "host-gnyijstj", "host-lpzntdck", "host-riscvnkd", "host-Aa",
            "cache1698", "host-etislvlf", "host-fhobltux", "host-icvfxyer", "host-BB",
        ], mostKeys: 20_000, areChosen: true)

    /// For any other hash. With 160 points for each node, about 12 are shared, and about 7 of the keys fall on them.
    static func large(seed: UInt64) -> RingCrowd {
        RingCrowd(names: (0..<2_048).map { "crowd-\(seed)-\($0)-node" }, mostKeys: 200_000)
    }

    let names: [String]
    var mostKeys: Int
    /// Whether the names are known to collide.
    var areChosen = false
    /// For the additions, the lookups and the removals, each. A slow ring gets fewer.
    var nanoseconds = UInt64.seconds(2)

    /// - Parameter start: gives an empty ring in a new process.
    func examine(comparingOrders: Bool, start: () throws -> any NamedRing) throws -> Findings {
        let ring = try start()
        let members = try fill(ring, start: start)
        let before = try owners(in: ring, of: mostKeys, until: MonotonicClock.now() + nanoseconds)
        var found = Findings(nodes: members.count, keys: before.count, lookups: 2 * before.count)
        if comparingOrders {
            let other = try start()
            for name in members.reversed() { try other.add(name) }
            found.reordered = Self.moves(from: before, to: try owners(in: other, of: before.count))
            found.lookups += before.count
        }
        let gone = try halve(ring, members)
        let after = try owners(in: ring, of: before.count)
        found.strays = Self.moves(from: before, to: after).filter { !gone.contains($0.from) }
        found.stranger =
            Set(before).subtracting(members).min() ?? Set(after).subtracting(Set(members).subtracting(gone)).min()
        return found
    }

    private static func key(_ number: Int) -> String { "key-\(number)" }

    private static func moves(from before: [String], to after: [String]) -> [Move] {
        before.indices.filter { before[$0] != after[$0] }.map { Move(key: key($0), from: before[$0], to: after[$0]) }
    }

    private func fill(_ ring: any NamedRing, start: () throws -> any NamedRing) throws -> [String] {
        let end = MonotonicClock.now() + nanoseconds
        var members: [String] = []
        for name in names {
            guard members.count < 2 || MonotonicClock.now() < end else { break }
            do {
                try add(name, to: ring, of: members.count)
            } catch {
                throw try isFull(with: members.count, start()) ? Refusal(cause: error) : error
            }
            members.append(name)
        }
        return members
    }

    /// Whether an empty ring fails at the same size with other names. A shared point wouldn't come just there again.
    private func isFull(with count: Int, _ ring: any NamedRing) throws -> Bool {
        let others = (0...count).map { "other-\($0)-node" }
        for name in others.dropLast() { try ring.add(name) }
        do {
            try add(others[count], to: ring, of: count)
            return false
        } catch {
            return true
        }
    }

    private func add(_ name: String, to ring: any NamedRing, of count: Int) throws {
        try ring.add(name)
        // A ring may do its work only at the next lookup.
        if (count + 1).nonzeroBitCount == 1 { _ = try owners(in: ring, of: 1) }
    }

    /// Returns the nodes that have left: the first ones, or the last if the ring can remove no others.
    private func halve(_ ring: any NamedRing, _ members: [String]) throws -> Set<String> {
        let end = MonotonicClock.now() + nanoseconds
        var rest = members[...]
        repeat {
            if try ring.remove(rest[rest.startIndex]) {
                rest.removeFirst()
            } else if try ring.remove(rest[rest.endIndex - 1]) {
                rest.removeLast()
            } else {
                break
            }
        } while 2 * rest.count > members.count && rest.count > 1 && MonotonicClock.now() < end
        return Set(members).subtracting(rest)
    }

    private func owners(in ring: any NamedRing, of count: Int, until end: UInt64 = .max) throws -> [String] {
        var owners: [String] = []
        repeat {
            let batch = min(max(16, owners.count), 5_000, count - owners.count)
            let keys = (owners.count..<owners.count + batch).map(Self.key)
            owners += try ring.nodes(of: keys[...])
        } while owners.count < count && MonotonicClock.now() < end
        return owners
    }
}
