/// Lets one member after the other sync a write. A cluster that answers too soon then has it on too few disks.
struct SyncTurns {
    private(set) var order: [Int]
    /// How many syncs a member gets in one turn. One that is far behind would keep the others waiting.
    var syncsPerTurn = 8
    private let stepNanoseconds: UInt64
    /// The time between one member's sync and the next member's.
    private let gapNanoseconds: UInt64
    /// By member, the syncs of its present turn. Its further ones pass at once.
    private var passes: [Int: Int] = [:]
    private var hasPassed = false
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
        if let known = waiting.first(where: passes.keys.contains) { return known }
        let isDue = now >= latest + gapNanoseconds || (!hasPassed && first == order[0])
        return isDue ? first : nil
    }

    mutating func notePass(of member: Int, at now: UInt64) {
        hasPassed = true
        latest = now
        passes[member, default: 0] += 1
        guard passes[member] == syncsPerTurn else { return }
        passes[member] = nil
        order = order.filter { $0 != member } + [member]
    }

    /// More answers of a batch may follow without a sync.
    mutating func noteAnswer(at now: UInt64) { latest = now }

    func isIdle(at now: UInt64) -> Bool { now > latest + 10 * stepNanoseconds }
}
