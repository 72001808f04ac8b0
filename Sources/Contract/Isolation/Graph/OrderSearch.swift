/// Searches for an execution that explains a history whose reads leave the order of some writes open.
///
/// Deciding that is NP-complete (Papadimitriou 1979). The search executes the transactions in the order of their answers,
/// each after all that it has to wait for. If these waits form a cycle, one of the orders of two writers on the cycle
/// must be reversed. The search tries each, and jumps back over reversals that had no part in a failure.
///
/// Under snapshot isolation a transaction is two events: it reads at its begin, and writes at its commit.
///
/// The search can refute every order of a history in which Elle finds no anomaly.
struct OrderSearch {
    enum Result {
        case found
        /// No execution exists; these transactions took part in the refutation.
        case refuted([Int])
        case gaveUp
    }

    /// Two transactions that write the same key, in the order in which they do.
    private struct Order {
        var earlier: Int
        var later: Int
    }

    /// Why one event waits for another.
    private enum Reason {
        case dependency
        case chosen(Order)
        case reversal(Int)
    }

    /// A cycle of waits, and the attempts to break it.
    private struct Reversal {
        var untried: [Order]
        /// The earlier reversals that the cycle and the failed attempts rest on.
        var causes: Set<Int>
        var transactions: Set<Int>
        /// The order that it enforces now.
        var enforced: Order?
    }

    private let versions: Versions
    private let hasSnapshots: Bool
    private let transactions: Int
    /// The edges from each event to those that it depends on.
    private let needs: DependencyGraph
    private let agenda: [Int]
    private var cursor = 0
    private var trail: [(event: Int, cursor: Int)] = []
    /// The place of each event in the trail; negative until it has happened.
    private var places: [Int32]
    private var isWaiting: [Bool]
    private var stack: [(event: Int, reason: Reason, isExpanded: Bool)] = []
    /// For each key the last committed write, and for each write the one before it.
    private var latest: [Int32]
    private var replaced: [Int32]
    /// For each key, the transaction that writes it and is between its begin and its commit.
    private var writer: [Int32]
    private var reversals: [Reversal] = []
    /// For each transaction, the reversals that make it wait.
    private var enforcers: [Int: [Int]] = [:]
    private var work = 0

    /// - Parameter heedsTime: whether a transaction must begin after the commit of all that had been answered before.
    init(_ versions: Versions, _ graph: DependencyGraph, level: IsolationLevel, heedsTime: Bool) {
        let (all, width) = (versions.history.transactions, level == .snapshotIsolation ? Int32(2) : 1)
        (self.versions, hasSnapshots, transactions) = (versions, width == 2, graph.transactions)
        var edges: [DependencyGraph.Edge] = []
        for var edge in graph.edges where heedsTime || edge.step != DependencyGraph.noStep {
            let begins = edge.dependency == .readWrite
            let commits = begins || edge.target >= graph.transactions || (edge.dependency == .onward && edge.step >= 0)
            (edge.source, edge.target) = (
                width * edge.target + (commits ? width - 1 : 0), width * edge.source + (begins ? 0 : width - 1)
            )
            edges.append(edge)
        }
        for number in 0..<Int32(width == 2 ? graph.transactions : 0) {
            edges.append(.init(source: 2 * number + 1, target: 2 * number, step: 0, dependency: .onward))
        }
        needs = DependencyGraph(transactions: 0, nodes: graph.nodes * Int(width), edges: edges)
        agenda = all.indices.filter { versions.hasCommitted[$0] }.sorted { all[$0].returned < all[$1].returned }
        places = Array(repeating: -1, count: needs.nodes)
        isWaiting = Array(repeating: false, count: needs.nodes)
        latest = Array(repeating: Versions.none, count: versions.history.keys.count)
        writer = latest
        replaced = Array(repeating: Versions.none, count: versions.history.steps.count)
    }

    /// - Parameter isOver: is asked now and then, with the number of steps taken.
    mutating func run(until isOver: (_ work: Int) -> Bool) -> Result {
        var nextLook = 0
        while cursor < agenda.count {
            if work >= nextLook {
                if isOver(work) { return .gaveUp }
                nextLook = work + 4_096
            }
            if stack.isEmpty { stack.append((commit(agenda[cursor]), .dependency, false)) }
            if let cycle = advance(), let refutation = reverse(cycle) { return .refuted(refutation) }
            if places[commit(agenda[cursor])] >= 0, stack.isEmpty { cursor += 1 }
        }
        return .found
    }

    private func begin(_ transaction: Int) -> Int { hasSnapshots ? 2 * transaction : transaction }
    private func commit(_ transaction: Int) -> Int { hasSnapshots ? 2 * transaction + 1 : transaction }
    private func node(of event: Int) -> Int { hasSnapshots ? event / 2 : event }

    /// Calls `body` with each write of an event's transaction whose place among the key's writes is open.
    private func forEachWrite(of event: Int, _ body: (_ step: Int, _ key: Int) -> Void) {
        guard node(of: event) < transactions else { return }
        for step in versions.history.transactions[node(of: event)].steps where versions.isUnplaced(step) {
            body(step, Int(versions.history.steps[step].key))
        }
    }

    // MARK: Executing

    /// Executes the event on top of the stack, or adds those that it waits for. Returns a cycle of waits, if it meets one.
    private mutating func advance() -> Reversal? {
        let event = stack[stack.count - 1].event
        let awaited = places[event] < 0 ? waits(of: event) : []
        work += 1 + awaited.count
        guard !awaited.isEmpty else {
            if places[event] < 0 { execute(event) }
            isWaiting[event] = false
            stack.removeLast()
            return nil
        }
        (stack[stack.count - 1].isExpanded, isWaiting[event]) = (true, true)
        if let closing = awaited.first(where: { isWaiting[$0.event] }) { return cycle(closedBy: closing) }
        stack += awaited.map { ($0.event, $0.reason, false) }
        return nil
    }

    private mutating func waits(of event: Int) -> [(event: Int, reason: Reason)] {
        var (awaited, looks) = ([(event: Int, reason: Reason)](), 0)
        func wait(for other: Int, _ reason: Reason) {
            looks += 1
            if places[other] < 0 { awaited.append((other, reason)) }
        }
        defer { work += looks }
        let transaction = node(of: event)
        for place in needs.edges(from: event) { wait(for: Int(needs.edges[place].target), .dependency) }
        if event == begin(transaction) {
            for number in enforcers[transaction] ?? [] {
                if let order = reversals[number].enforced { wait(for: commit(order.earlier), .reversal(number)) }
            }
        }
        // What the event has to wait for in any case comes first, since it may change the keys' latest versions.
        guard awaited.isEmpty else { return awaited }
        forEachWrite(of: event) { _, key in
            let (rival, version) = (Int(writer[key]), Int(latest[key]))
            if event == begin(transaction), rival >= 0 {
                wait(for: commit(rival), .chosen(Order(earlier: rival, later: transaction)))
            }
            guard event == commit(transaction), version >= 0 else { return }
            let order = Order(earlier: Int(versions.owner[version]), later: transaction)
            versions.forEachRead(of: version) { read in
                let reader = Int(versions.owner[read])
                if reader != transaction { wait(for: begin(reader), .chosen(order)) }
            }
        }
        return awaited
    }

    private mutating func execute(_ event: Int) {
        places[event] = Int32(trail.count)
        trail.append((event, cursor))
        let commits = event == commit(node(of: event))
        for (step, key) in writes(of: event) {
            writer[key] = commits ? Versions.none : Int32(node(of: event))
            if commits { (replaced[step], latest[key]) = (latest[key], Int32(step)) }
        }
    }

    private mutating func undo(through event: Int) {
        while places[event] >= 0, let last = trail.popLast() {
            (places[last.event], cursor) = (-1, last.cursor)
            work += 1
            let commits = last.event == commit(node(of: last.event))
            for (step, key) in writes(of: last.event) {
                writer[key] = commits && hasSnapshots ? Int32(node(of: last.event)) : Versions.none
                if commits { latest[key] = replaced[step] }
            }
        }
    }

    private func writes(of event: Int) -> [(step: Int, key: Int)] {
        var writes: [(step: Int, key: Int)] = []
        forEachWrite(of: event) { writes.append(($0, $1)) }
        return writes
    }

    // MARK: Reversing

    private mutating func cycle(closedBy closing: (event: Int, reason: Reason)) -> Reversal {
        let path = stack.filter(\.isExpanded).drop { $0.event != closing.event }
        var cycle = Reversal(untried: [], causes: [], transactions: [])
        cycle.transactions = Set(path.map { node(of: $0.event) }.filter { $0 < transactions })
        for reason in path.dropFirst().map(\.reason) + [closing.reason] {
            switch reason {
            case .dependency: break
            case .reversal(let number): cycle.causes.insert(number)
            case .chosen(let order):
                cycle.transactions.insert(order.earlier)
                let enforcer = enforcers[order.later]?.first { reversals[$0].enforced?.earlier == order.earlier }
                if let enforcer { cycle.causes.insert(enforcer) } else { cycle.untried.append(order) }
            }
        }
        // The last is tried first, and undoes the least.
        cycle.untried.sort { places[begin($0.earlier)] < places[begin($1.earlier)] }
        work += stack.count
        for waiting in stack { isWaiting[waiting.event] = false }
        stack.removeAll(keepingCapacity: true)
        return cycle
    }

    /// Enforces the next untried order. If none is left, returns the transactions that refute all executions.
    private mutating func reverse(_ cycle: Reversal) -> [Int]? {
        var current = cycle
        while current.untried.isEmpty {
            guard let cause = current.causes.max() else { return current.transactions.sorted() }
            let failed = current
            while reversals.count > cause, let last = reversals.popLast() {
                if let order = last.enforced { enforcers[order.later]?.removeLast() }
                current = last
                work += 1
            }
            current.causes.formUnion(failed.causes.subtracting([cause]))
            current.transactions.formUnion(failed.transactions)
            work += failed.causes.count + failed.transactions.count
        }
        let order = current.untried.removeLast()
        current.enforced = Order(earlier: order.later, later: order.earlier)
        enforcers[order.earlier, default: []].append(reversals.count)
        reversals.append(current)
        undo(through: begin(order.earlier))
        return nil
    }
}
