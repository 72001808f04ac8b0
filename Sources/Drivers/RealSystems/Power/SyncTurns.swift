/// Lets one member after the other sync a write. A cluster that answers too soon then has it on too few disks.
struct SyncTurns {
    let order: [Int]
    private let stepNanoseconds: UInt64
    /// The members that have had their turn. Their further syncs pass at once.
    private(set) var passed: Set<Int> = []
    private var latest: UInt64
    private var hasSeenSync = false

    init(order: [Int], stepNanoseconds: UInt64, at now: UInt64) {
        self.order = order
        self.stepNanoseconds = stepNanoseconds
        latest = now
    }

    /// The member whose syncs may pass now. Before a new one, there is time for an answer, and for others to ask.
    mutating func next(among waiting: [Int], at now: UInt64) -> Int? {
        guard let first = order.first(where: waiting.contains) else { return nil }
        if !hasSeenSync { (hasSeenSync, latest) = (true, now) }
        if let known = waiting.first(where: passed.contains) { return known }
        let isDue = now >= latest + stepNanoseconds / 12 || (passed.isEmpty && first == order[0])
        return isDue ? first : nil
    }

    mutating func notePass(of member: Int, at now: UInt64) {
        passed.insert(member)
        latest = now
    }

    func isIdle(at now: UInt64) -> Bool { now > latest + 4 * stepNanoseconds }
}
