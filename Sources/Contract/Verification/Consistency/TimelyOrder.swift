/// Looks for a sequentially consistent order in which the writes keep their order in real time, as ZooKeeper's do.
///
/// A depth-first search notices two concurrent writes in the wrong order only many steps later, and then tries all orders
/// of those steps in vain. This one swaps the two writes instead. It takes only steps that ``SequentialSearch`` allows, so
/// an order that it finds is a proof. Finding none proves nothing.
///
/// With few keys and long lags, the swaps of one key undo those of another. It then goes back a little, and *restarts*
/// with other choices until it is past that place.
struct TimelyOrder {
    /// Two concurrent writes to one key.
    private struct Swap: Hashable {
        let first: Int
        let second: Int
    }

    private var search: SequentialSearch
    private let history: SequentialHistory
    /// The writes by the time at which they had certainly taken effect, and each operation's place among them.
    private let writes: [Int]
    private var places: [Int]
    /// All writes before this place have been taken.
    private var oldest = 0
    /// For a write, those that are to come before it.
    private var awaited: [Int: [Int]] = [:]
    /// How often each swap has been made or taken back.
    private var uses: [Swap: Int] = [:]
    /// The most steps after which it has been stuck, and the restarts there. Those at earlier places count as one.
    private var furthest = 0
    private var restarts = 0
    private var repairsSinceRestart = 0
    private var draws: UInt64 = 0

    private static let mostRestarts = 1_000
    private static let repairsPerRestart = 32
    /// A swap that goes back and forth this often doesn't help.
    private static let mostUses = 16

    init(_ history: SequentialHistory, deadline: ContinuousClock.Instant) {
        self.history = history
        search = SequentialSearch(history, deadline: deadline, memoBytes: 0)
        writes = history.operations.indices.filter { !KeyValueModel.isReadOnly(history.operations[$0]) }
            .sorted { history.noticed[$0] < history.noticed[$1] }
        places = Array(repeating: .max, count: history.operations.count)
        for (place, write) in writes.enumerated() { places[write] = place }
    }

    /// Whether it finds an order before the deadline.
    mutating func exists() -> Bool {
        for step in 1... {
            search.takeWhatIsFree()
            if search.left == 0 { return true }
            if step.isMultiple(of: 256), ContinuousClock.now >= search.deadline { break }
            if let write = nextWrite() {
                search.take(write)
            } else if !recover() {
                break
            }
        }
        return false
    }

    /// A write that fits, and that began before any other that is left had taken effect.
    private mutating func nextWrite() -> Int? {
        while oldest < writes.count, search.isTaken[writes[oldest]] { oldest += 1 }
        let limit = oldest < writes.count ? history.noticed[writes[oldest]] : .max
        let due = search.candidates().map { Int($0) }.filter { write in
            history.operations[write].invokedNanoseconds <= limit && blocker(of: write) == nil
        }
        let noticed = due.prefix { history.noticed[$0] != .max }
        guard !noticed.isEmpty else { return due.first { mayExplainAnswer($0) } }
        guard restarts > 0, search.trail.count <= furthest else { return noticed[0] }
        if draw(below: 8) > 0 {
            for write in noticed where leavesKeyFree(write) { return write }
        }
        return noticed[draw(below: 2) == 0 ? 0 : draw(below: noticed.count)]
    }

    /// Whether an unanswered write that no read has seen is of use now. It can be taken only once.
    private func mayExplainAnswer(_ write: Int) -> Bool {
        guard [.put, .compareAndSet].contains(history.operations[write].kind) else { return true }
        return search.heads().map { Int($0) }.contains { head in
            let operation = history.operations[head]
            return history.keyOf[head] == history.keyOf[write] && history.needed[head] < 0 && operation.hasReturned
                && operation.kind != .put
        }
    }

    /// Whether all reads of a write's value can follow at once, so that it holds no other write up.
    private mutating func leavesKeyFree(_ write: Int) -> Bool {
        guard history.produced[write] >= 0 else { return true }
        let steps = search.trail.count
        defer { search.rewind(to: steps) }
        search.take(write)
        search.takeWhatIsFree()
        return !search.isNeededForGood(Int(history.keyOf[write]), by: write)
    }

    /// The same history always gets the same numbers.
    private mutating func draw(below bound: Int) -> Int {
        draws += 1
        return Int(ValueIdentity.mixed(draws) % UInt64(bound))
    }

    /// Gets out of a dead end. Returns false to give up.
    private mutating func recover() -> Bool {
        if search.trail.count > furthest {
            furthest = search.trail.count
            restarts = min(restarts, 1)
            repairsSinceRestart = 0
        }
        repairsSinceRestart += 1
        if restarts == 0 || repairsSinceRestart < Self.repairsPerRestart, repair() { return true }
        // The full search decides a short history sooner.
        guard restarts < min(Self.mostRestarts, writes.count / 4) else { return false }
        restarts += 1
        repairsSinceRestart = 0
        awaited = [:]
        uses = [:]
        let distance = 4 * history.sessions.count + draw(below: 4 * restarts)
        rewind(to: max(0, min(search.trail.count, furthest - distance)))
        return true
    }

    private mutating func rewind(to step: Int) {
        for undone in search.trail[step...] { oldest = min(oldest, places[Int(undone.operation)]) }
        search.rewind(to: step)
    }

    private func blocker(of write: Int) -> Int? { awaited[write]?.first { !search.isTaken[$0] } }

    /// Makes a swap that lets a waiting write go on, or takes one back. Returns false if there is none to try.
    private mutating func repair() -> Bool {
        var choices: [(swap: Swap, step: Int?)] = []
        for write in search.heads().map({ Int($0) }) where places[write] != .max {
            if let other = blocker(of: write) {
                choices.append((Swap(first: other, second: write), nil))
            } else if let step = stepInTheWay(of: write) {
                choices.append((Swap(first: write, second: Int(search.trail[step].operation)), step))
            }
        }
        choices += search.heads().compactMap { swap(explaining: Int($0)) }
        let rank = { [uses, places] (swap: Swap) in (uses[swap, default: 0], places[swap.first]) }
        guard let (swap, step) = choices.min(by: { rank($0.swap) < rank($1.swap) }), rank(swap).0 < Self.mostUses else {
            return false
        }
        uses[swap, default: 0] += 1
        guard let step else {
            awaited[swap.second]?.removeAll { $0 == swap.first }
            return true
        }
        awaited[swap.second, default: []].append(swap.first)
        rewind(to: step)
        return true
    }

    /// A compare-and-set may have missed the last value of its key because the write before that came later.
    private func swap(explaining mismatch: Int) -> (swap: Swap, step: Int?)? {
        let key = history.keyOf[mismatch]
        guard history.operations[mismatch].outcome == .mismatch,
            let lastStep = lastWrite(to: key, before: search.trail.count),
            let step = lastWrite(to: key, before: lastStep)
        else { return nil }
        let swap = Swap(first: Int(search.trail[lastStep].operation), second: Int(search.trail[step].operation))
        return history.operations[swap.first].invokedNanoseconds <= history.noticed[swap.second] ? (swap, step) : nil
    }

    private func lastWrite(to key: Int32, before step: Int) -> Int? {
        search.trail[..<step].lastIndex { history.keyOf[Int($0.operation)] == key && places[Int($0.operation)] != .max }
    }

    /// The step that wrote the value which this write can't overwrite yet; nil unless this write may have come first.
    private func stepInTheWay(of write: Int) -> Int? {
        let key = history.keyOf[write]
        guard search.isNeededForGood(Int(key), by: write) else { return nil }
        let step = lastWrite(to: key, before: search.trail.count)
        let start = history.operations[write].invokedNanoseconds
        return step.flatMap { start <= history.noticed[Int(search.trail[$0].operation)] ? $0 : nil }
    }
}
