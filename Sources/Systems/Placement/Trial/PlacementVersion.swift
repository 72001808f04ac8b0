/// A placement function at one moment. Threads share it without locks, because a change is made on a copy.
struct PlacementVersion: Sendable {
    /// Looks keys up, and returns whether every answer was a member.
    let lookUp: @Sendable (UnsafeBufferPointer<UInt64>) -> Bool
    /// The version after one more node has joined or left.
    let next: @Sendable () throws(PlacementError) -> PlacementVersion
}

/// The nodes that a function was told to have. They are kept apart from the function, so that they can judge it.
struct Membership: Sendable {
    private static var nobody: UInt32 { .max }

    /// The first nodes have the numbers below this.
    let count: UInt32
    /// A further node that has joined.
    var guest = Self.nobody
    /// One of the first nodes that has left.
    var absent = Self.nobody
    var changes: UInt32 = 0

    /// The changes after which the first nodes are by themselves again.
    static var cycle: UInt32 { 4 }

    @inline(__always)
    func containsAll(_ hashes: UnsafeBufferPointer<UInt64>, placedBy lookup: (UInt64) -> PlacementNodeID) -> Bool {
        // The usual case costs no more than the sum that a trial on one thread takes.
        if guest == Self.nobody, absent == Self.nobody {
            var highest: UInt32 = 0
            for hash in hashes { highest = max(highest, lookup(hash).rawValue) }
            return highest < count
        }
        var strangers = 0
        for hash in hashes {
            let node = lookup(hash).rawValue
            let isMember = (node < count ? 1 : 0) | (node == guest ? 1 : 0)
            strangers |= (isMember ^ 1) | (node == absent ? 1 : 0)
        }
        return strangers == 0
    }

    /// Makes the next change of a cycle: a guest joins and leaves, and then one of the first nodes leaves and returns.
    @inline(never) @_semantics("optimize.sil.specialize.generic.never")
    mutating func change<Function: PlacementFunction>(
        _ function: inout Function, _ roster: (initial: [PlacementNode], newcomer: PlacementNode)
    ) throws(PlacementError) {
        let leaver = roster.initial[Int(Function.facts.removal == .anyNode ? changes / Self.cycle % count : count - 1)]
        switch changes % Self.cycle {
        case 0:
            try function.add(roster.newcomer)
            guest = roster.newcomer.id.rawValue
        case 1:
            try function.remove(roster.newcomer.id)
            guest = Self.nobody
        case 2:
            try function.remove(leaver.id)
            absent = leaver.id.rawValue
        default:
            try function.add(leaver)
            absent = Self.nobody
        }
        changes &+= 1
    }
}

extension PlacementVersion {
    init<Function: PlacementFunction>(
        _ function: Function, _ members: Membership, _ roster: (initial: [PlacementNode], newcomer: PlacementNode)
    ) {
        lookUp = { hashes in members.containsAll(hashes) { function.node(forKeyHash: $0) } }
        next = { () throws(PlacementError) in
            var function = function
            var members = members
            try members.change(&function, roster)
            return PlacementVersion(function, members, roster)
        }
    }
}
