/// A node's groups, and the places of the latest changes. With them an invariant looks only at the groups that a step touched.
struct GroupList: Sendable, RandomAccessCollection {
    private(set) var all: ContiguousArray<Group> = []
    /// Rises by one for each access that may change a group, and by more than is remembered when groups move.
    private(set) var changeCount = 0
    private var latest = SIMD16<Int32>()

    var startIndex: Int { 0 }
    var endIndex: Int { all.count }

    subscript(place: Int) -> Group {
        @inline(__always) _read { yield all[place] }
        @inline(__always) _modify {
            latest[changeCount & (latest.scalarCount - 1)] = Int32(truncatingIfNeeded: place)
            changeCount &+= 1
            yield &all[place]
        }
    }

    /// The group that a change touched; nil if that is forgotten.
    func place(ofChange number: Int) -> Int? {
        changeCount - number <= latest.scalarCount ? Int(latest[number & (latest.scalarCount - 1)]) : nil
    }

    mutating func insert(_ group: Group, at place: Int) {
        all.insert(group, at: place)
        changeCount += latest.scalarCount + 1
    }

    mutating func removeAll(where isGone: (Group) -> Bool) {
        all.removeAll(where: isGone)
        changeCount += latest.scalarCount + 1
    }
}
