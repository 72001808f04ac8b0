/// Points on the circle of 64-bit hashes. Each is owned by a node, and a hash belongs to the first point at or after
/// it, wrapping around.
///
/// The circle is divided into equal segments, about one per point, and an index stores the first point in or after each
/// segment. Karger et al. (1997, section 4) keep a search tree per segment. Since points are uniformly distributed, a
/// linear scan suffices here, and a lookup takes expected constant time.
@usableFromInline
struct PointCircle: Sendable {
    /// Consecutive points of one node.
    struct Run {
        var owner: PlacementNodeID
        var count: Int
    }

    /// The sorted points, followed by a sentinel with the maximum value.
    @usableFromInline private(set) var places: [UInt64]
    /// The owner of each point. The sentinel has the first point's owner, so lookups wrap around.
    @usableFromInline private(set) var owners: [PlacementNodeID]
    /// For each segment, the first point in or after it.
    @usableFromInline private(set) var firstPoints: [UInt32]
    /// The right shift that turns a hash into its segment number.
    @usableFromInline private(set) var shift: UInt64

    /// A circle of points in any order; `runs` has their owners. There must be a point.
    ///
    /// - Complexity: expected O(n): a counting sort by segment, then an insertion sort within segments.
    init(_ fresh: [UInt64], ownedBy runs: [Run]) {
        precondition(!fresh.isEmpty, "a circle needs a point")
        let grouped = Self.grouped(fresh, ownedBy: runs)
        let bits = Self.segmentBits(points: fresh.count)
        let shift = UInt64(64 - bits)
        var ends = [UInt32](repeating: 0, count: 1 << bits)
        for place in grouped.places { ends[Int(truncatingIfNeeded: place &>> shift)] &+= 1 }
        var sum: UInt32 = 0
        for segment in ends.indices {
            sum &+= ends[segment]
            ends[segment] = sum
        }
        var places = [UInt64](repeating: .max, count: fresh.count + 1)
        var owners = [PlacementNodeID](repeating: runs[0].owner, count: fresh.count + 1)
        // Each segment is filled from its end, which leaves its start in `ends`.
        for index in grouped.places.indices.reversed() {
            let segment = Int(truncatingIfNeeded: grouped.places[index] &>> shift)
            ends[segment] &-= 1
            places[Int(ends[segment])] = grouped.places[index]
            owners[Int(ends[segment])] = grouped.owners[index]
        }
        Self.sortNeighbours(&places, &owners)
        owners[fresh.count] = owners[0]
        self.places = places
        self.owners = owners
        firstPoints = ends
        self.shift = shift
    }

    /// The points in 256 groups by their highest byte. A large ring is built in a third of the time if one group is
    /// dealt with after the other, since a group and its segments fit into the processor's cache.
    private static func grouped(
        _ fresh: [UInt64], ownedBy runs: [Run]
    ) -> (places: [UInt64], owners: [PlacementNodeID]) {
        var starts = [Int](repeating: 0, count: 257)
        for place in fresh { starts[Int(truncatingIfNeeded: place >> 56) + 1] += 1 }
        for group in 1...256 { starts[group] += starts[group - 1] }
        var places = [UInt64](repeating: 0, count: fresh.count)
        var owners = [PlacementNodeID](repeating: runs[0].owner, count: fresh.count)
        var next = 0
        for run in runs {
            for place in fresh[next..<next + run.count] {
                let group = Int(truncatingIfNeeded: place >> 56)
                places[starts[group]] = place
                owners[starts[group]] = run.owner
                starts[group] += 1
            }
            next += run.count
        }
        return (places, owners)
    }

    /// Insertion sort, for points that are nearly in order.
    private static func sortNeighbours(_ places: inout [UInt64], _ owners: inout [PlacementNodeID]) {
        for index in 1..<max(1, places.count - 1) {
            let (place, owner) = (places[index], owners[index])
            var free = index
            while free > 0, precedes((place, owner), (places[free - 1], owners[free - 1])) {
                places[free] = places[free - 1]
                owners[free] = owners[free - 1]
                free -= 1
            }
            if free < index { (places[free], owners[free]) = (place, owner) }
        }
    }

    /// Breaks ties between equal points by owner, so that the order of insertion doesn't matter.
    @inline(__always)
    private static func precedes(_ left: (UInt64, PlacementNodeID), _ right: (UInt64, PlacementNodeID)) -> Bool {
        left.0 != right.0 ? left.0 < right.0 : left.1 < right.1
    }

    /// The base-2 logarithm of the number of points, rounded up. It is at least 1, so that the shift stays below 64.
    private static func segmentBits(points: Int) -> Int {
        max(1, UInt64.bitWidth - (UInt64(max(points, 2)) - 1).leadingZeroBitCount)
    }

    /// Points on the circle.
    var count: Int { places.count - 1 }

    /// Memory of points, owners and segments, in bytes.
    var memoryBytes: Int {
        places.capacity * MemoryLayout<UInt64>.stride + owners.capacity * MemoryLayout<PlacementNodeID>.stride
            + firstPoints.capacity * MemoryLayout<UInt32>.stride
    }

    /// The index of the first point at or after a position. If there is none, returns ``count``, which wraps around to
    /// the first point.
    ///
    /// - Complexity: expected O(1).
    @inlinable @inline(__always)
    func index(atOrAfter place: UInt64) -> Int {
        // The sentinel keeps the scan in bounds.
        firstPoints.withUnsafeBufferPointer { firstPoints in
            places.withUnsafeBufferPointer { places in
                var index = Int(truncatingIfNeeded: firstPoints[Int(truncatingIfNeeded: place &>> shift)])
                while places[index] < place { index &+= 1 }
                return index
            }
        }
    }

    /// The owner of the point that ``index(atOrAfter:)`` found.
    @inlinable @inline(__always)
    func owner(at index: Int) -> PlacementNodeID {
        owners.withUnsafeBufferPointer { $0[index] }
    }

    /// The first eligible owner from index `start` on, wrapping around; nil if there is none.
    func owner(from start: Int, where isEligible: (PlacementNodeID) -> Bool) -> PlacementNodeID? {
        for index in start..<places.count where isEligible(owners[index]) { return owners[index] }
        for index in 0..<min(start, count) where isEligible(owners[index]) { return owners[index] }
        return nil
    }

    /// Adds a node's points, in any order.
    ///
    /// - Complexity: O(n).
    mutating func insert(_ fresh: [UInt64], of owner: PlacementNodeID) {
        let fresh = fresh.sorted()
        let old = count
        places.removeLast()
        owners.removeLast()
        places.append(contentsOf: fresh)
        owners.append(contentsOf: repeatElement(owner, count: fresh.count))
        // Merged from the end, so that nothing is overwritten that is still needed.
        var (left, right, free) = (old - 1, fresh.count - 1, places.count - 1)
        while right >= 0 {
            if left >= 0, Self.precedes((fresh[right], owner), (places[left], owners[left])) {
                (places[free], owners[free]) = (places[left], owners[left])
                left -= 1
            } else {
                (places[free], owners[free]) = (fresh[right], owner)
                right -= 1
            }
            free -= 1
        }
        close()
    }

    /// Takes a node's points off the circle. Another node must have one.
    ///
    /// - Complexity: O(n).
    mutating func remove(_ owner: PlacementNodeID) {
        var kept = 0
        for index in 0..<count where owners[index] != owner {
            places[kept] = places[index]
            owners[kept] = owners[index]
            kept += 1
        }
        places.removeLast(places.count - kept)
        owners.removeLast(owners.count - kept)
        close()
    }

    /// Appends the sentinel and rebuilds the segment index.
    private mutating func close() {
        let bits = Self.segmentBits(points: places.count)
        shift = UInt64(64 - bits)
        firstPoints.removeAll(keepingCapacity: true)
        var segment = 0
        for (index, place) in places.enumerated() {
            let last = Int(truncatingIfNeeded: place &>> shift)
            while segment <= last {
                firstPoints.append(UInt32(truncatingIfNeeded: index))
                segment += 1
            }
        }
        while segment < 1 << bits {
            firstPoints.append(UInt32(truncatingIfNeeded: places.count))
            segment += 1
        }
        places.append(.max)
        owners.append(owners[0])
    }
}
