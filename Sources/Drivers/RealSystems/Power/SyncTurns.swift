/// Lets one member after the other sync a write. A cluster that answers too soon then has it on too few disks.
struct SyncTurns {
    let order: [Int]
    private let stepNanoseconds: UInt64
    /// The time between one member's sync and the next member's.
    private let gapNanoseconds: UInt64
    /// The members that have had their turn. Their further syncs pass at once.
    private var passed: Set<Int> = []
    /// The time of the latest pass.
    private(set) var latest: UInt64
    private var hasSeenSync = false

    /// - Parameter answerNanoseconds: the usual time from a write's last sync to its answer. If nil, no member waits.
    init(order: [Int], stepNanoseconds: UInt64, answerNanoseconds: UInt64?, at now: UInt64) {
        gapNanoseconds = answerNanoseconds.map { min(stepNanoseconds / 12 + 2 * $0, 2 * stepNanoseconds) } ?? 0
        self.order = order
        self.stepNanoseconds = stepNanoseconds
        latest = now
    }

    /// The member whose syncs may pass now. Before a new one, there is time for an answer, and for others to ask.
    mutating func next(among waiting: [Int], at now: UInt64) -> Int? {
        guard let first = order.first(where: waiting.contains) else { return nil }
        if !hasSeenSync { (hasSeenSync, latest) = (true, now) }
        if let known = waiting.first(where: passed.contains) { return known }
        let isDue = now >= latest + gapNanoseconds || (passed.isEmpty && first == order[0])
        return isDue ? first : nil
    }

    mutating func notePass(of member: Int, at now: UInt64) {
        passed.insert(member)
        latest = now
    }

    func isIdle(at now: UInt64) -> Bool { now > latest + 10 * stepNanoseconds }
}
