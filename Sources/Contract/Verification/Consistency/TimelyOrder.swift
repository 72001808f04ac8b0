/// Looks for a sequentially consistent order in which the writes keep their order in real time, as ZooKeeper's do.
///
/// A depth-first search notices two concurrent writes in the wrong order only many steps later, and then tries all orders
/// of those steps in vain. This one swaps the two writes instead. It takes only steps that ``SequentialSearch`` allows, so
/// an order that it finds is a proof. Finding none proves nothing.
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
            } else if !repair() {
                break
            }
        }
        return false
    }

    /// A write that fits, and that began before any other that is left had taken effect.
    private mutating func nextWrite() -> Int? {
        while oldest < writes.count, search.isTaken[writes[oldest]] { oldest += 1 }
        let limit = oldest < writes.count ? history.noticed[writes[oldest]] : .max
        return search.candidates().lazy.map { Int($0) }.first { [self] write in
            history.operations[write].invokedNanoseconds <= limit && blocker(of: write) == nil
        }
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
        for undone in search.trail[step...] { oldest = min(oldest, places[Int(undone.operation)]) }
        search.rewind(to: step)
        return true
    }

    /// The step that wrote the value which this write can't overwrite yet; nil unless this write may have come first.
    private func stepInTheWay(of write: Int) -> Int? {
        let key = history.keyOf[write]
        guard search.isNeededForGood(Int(key), by: write) else { return nil }
        let step = search.trail.lastIndex {
            history.keyOf[Int($0.operation)] == key && places[Int($0.operation)] != .max
        }
        let start = history.operations[write].invokedNanoseconds
        return step.flatMap { start <= history.noticed[Int(search.trail[$0].operation)] ? $0 : nil }
    }
}
