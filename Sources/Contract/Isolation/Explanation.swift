import Verification

/// Makes counter-examples of what the checker has found.
struct Explanation {
    private static let mostTransactions = 12

    private let versions: Versions
    private let isByProcess: Bool
    private let words: HistoryWords
    private var history: TransactionHistory { versions.history }

    /// - Parameter order: the order that the edges of the kind `realTime` stand for.
    init(_ versions: Versions, order: NamedLevel.Order? = .realTime) {
        (self.versions, isByProcess) = (versions, order == .process)
        words = HistoryWords(versions.history)
    }

    private func owner(_ step: Int) -> Int { Int(versions.owner[step]) }
    private func name(of step: Int) -> String { words.name(owner(step)) }

    /// - Parameter offender: by default, the committed transaction that ended last.
    /// - Parameter witnesses: reads by other transactions that the proof needs.
    private func example(
        _ summary: String, _ transactions: [Int], on keys: Set<Int32>, offender: Int? = nil, witnesses: [Int] = []
    ) -> Counterexample {
        let shown = Set(transactions + witnesses.map(owner)).sorted()
        let keys = keys.union(witnesses.map { history.steps[$0].key })
        let offender = offender ?? lastCommitted(of: transactions) ?? lastCommitted(of: shown)
        let events = shown.map { number in
            let transaction = history.transactions[number]
            return Counterexample.Event(
                actor: words.actor(number), label: words.steps(of: number, on: keys),
                startNanoseconds: transaction.invoked,
                endNanoseconds: transaction.outcome == .unknown ? nil : transaction.returned,
                isOffender: number == offender)
        }
        return Counterexample(
            summary: summary, events: events, notes: history.naming.map { [$0] } ?? [], unit: history.unit)
    }

    private func lastCommitted(of transactions: [Int]) -> Int? {
        transactions.filter { history.transactions[$0].outcome == .committed }
            .max { history.transactions[$0].returned < history.transactions[$1].returned }
    }

    // MARK: Witnesses

    /// A read that has seen a write; nil if none has.
    private func read(showing write: Int) -> Int? {
        let step = history.steps[write]
        if versions.position[write] > 0 {
            return history.shortestRead(of: Int(step.key), reaching: Int(versions.position[write]))
        }
        return history.steps.firstIndex { read in
            guard read.key == step.key else { return false }
            if read.kind == .readValue { return read.value == step.value }
            return read.kind == .readStray && read.value >= 0
                && history.strayReads[Int(read.value)].elements.contains(step.value)
        }
    }

    private func writes(of transaction: Int) -> [Int] {
        history.transactions[transaction].steps.filter { history.steps[$0].isWriting }
    }

    /// For each transaction without an answer, a read which shows that it has committed.
    private func readsShowingCommits(of transactions: [Int]) -> [Int] {
        transactions.filter { history.transactions[$0].outcome == .unknown }.compactMap {
            writes(of: $0).lazy.compactMap(read(showing:)).first
        }
    }

    /// The read that shows the order of the two appends of a ww dependency.
    private func read(ordering edge: DependencyGraph.Edge) -> Int? {
        guard edge.dependency == .writeWrite else { return nil }
        let key = Int(history.steps[Int(edge.step)].key)
        let position = Int(versions.position[Int(edge.step)])
        return history.shortestRead(of: key, reaching: position > 0 ? position : history.lists[key].count)
    }

    // MARK: Without a cycle

    func example(of anomaly: Anomaly, _ evidence: Versions.Evidence) -> Counterexample {
        func example(_ text: String, _ steps: Int...) -> Counterexample {
            self.example(
                "\(anomaly.rawValue), \(anomaly.meaning): \(text)", steps.map(owner), on: [history.steps[steps[0]].key],
                offender: owner(steps[0]))
        }
        switch evidence {
        case .value(let read, let value):
            let times = anomaly == .duplicateElement ? " twice" : ""
            return example("\(name(of: read)) saw \(words.value(value))\(times) in \(words.key(of: read))", read)
        case .write(let read, let write):
            let seen = "\(name(of: read)) saw \(name(of: write))'s \(words.write(write))"
            let own = "\(name(of: read)) \(words.read(read)) \(write < read ? "after" : "before") its own"
            let text =
                switch anomaly {
                case .abortedRead: "\(seen), and \(name(of: write)) aborted"
                case .intermediateRead: "\(seen), but not its next one"
                default: "\(own) \(words.write(write))"
                }
            return example(text, read, write)
        case .swapped(let read, let earlier, let later):
            return example(
                "\(name(of: read)) saw \(name(of: later))'s \(words.write(later)) without its earlier "
                    + "\(words.write(earlier)) before it", read, later)
        case .strayRead(let read):
            let (key, stray) = (Int(history.steps[read].key), history.strayReads[Int(history.steps[read].value)])
            let pairs = zip(stray.elements, history.lists[key].dropFirst(stray.omitted))
            let offset = Array(pairs).firstIndex { $0 != $1 && $1 != TransactionHistory.gap } ?? 0
            let place = stray.omitted + offset
            let other = history.shortestRead(of: key, reaching: place + 1)
            return example(
                "at the same place of \(words.key(of: read)), \(name(of: other)) saw "
                    + "\(words.value(history.lists[key][place])) and \(name(of: read)) saw "
                    + words.value(stray.elements[offset]), read, other)
        case .reads(let first, let second):
            let edges = [(first, second), (second, first)].map {
                DependencyGraph.Edge(
                    source: versions.owner[$0], target: versions.owner[$1], step: Int32($0), dependency: .readWrite)
            }
            var example = self.example(of: Cycle(edges: edges))
            example.summary =
                "\(anomaly.rawValue), \(anomaly.meaning): \(name(of: first)) and \(name(of: second)) both "
                + "\(words.read(first)), and both changed it"
            return example
        }
    }

    /// The counter-example of a search that has found no execution.
    func example(refuting level: String, _ transactions: [Int]) -> Counterexample {
        let shown = Array(transactions.prefix(Self.mostTransactions))
        let appends = shown.flatMap(writes).filter { versions.position[$0] > 0 }
        let lastAppends = Dictionary(grouping: appends) { history.steps[$0].key }.values.compactMap { appends in
            appends.max { versions.position[$0] < versions.position[$1] }
        }
        var example = example(
            "not \(level): every order of the writes of \(transactions.count) transactions leads to a cycle",
            shown, on: Set(shown.flatMap { history.steps[history.transactions[$0].steps].map(\.key) }),
            witnesses: lastAppends.compactMap(read(showing:)) + readsShowingCommits(of: shown))
        if shown.count < transactions.count { example.notes.append("the first \(shown.count) of them are shown") }
        return example
    }

    // MARK: Cycles

    func example(of cycle: Cycle) -> Counterexample {
        let first = cycle.edges.indices.min { cycle.edges[$0].source < cycle.edges[$1].source } ?? 0
        let edges = Array(cycle.edges[first...] + cycle.edges[..<first])
        let shown = Self.shownPlaces(of: edges)
        let members = shown.map { Int(edges[$0].source) }
        let keys = Set(
            shown.filter { edges[$0].dependency != .realTime }.map { history.steps[Int(edges[$0].step)].key })
        let order = shown.count < edges.count ? ["\(edges.count) transactions"] : members.map(words.name)
        let reads = shown.compactMap { read(ordering: edges[$0]) } + readsShowingCommits(of: members)
        let witnesses = Set(reads).filter { !members.contains(owner($0)) }.sorted()
        var example = example(
            "\(title(of: cycle)): \(order.joined(separator: ", ")) must each come before the next, and the last before "
                + "the first", members, on: keys, witnesses: witnesses)
        example.notes += witnesses.map { "outside the cycle, \(words.actor(owner($0))) \(words.read($0))" }
        var links: [Counterexample.Link] = []
        for (place, next) in zip(shown, Array(shown.dropFirst()) + [edges.count]) {
            links.append(link(edges[place], on: keys))
            if next > place + 1 { links.append(link(skipping: edges[(place + 1)..<next])) }
        }
        example.cycle = links
        return example
    }

    private func title(of cycle: Cycle) -> String {
        guard cycle.anomaly == .realTime else { return "\(cycle.anomaly.rawValue), \(cycle.anomaly.meaning)" }
        return isByProcess
            ? "\(cycle.shape.rawValue)-process, an order that contradicts a process's own"
            : "\(cycle.shape.rawValue)-realtime, \(cycle.anomaly.meaning)"
    }

    /// The places of the edges to show. Of a long cycle these are its ends, and the first edges that give it its name.
    private static func shownPlaces(of edges: [DependencyGraph.Edge]) -> [Int] {
        guard edges.count > mostTransactions else { return Array(edges.indices) }
        let misses = edges.indices.filter { edges[$0].dependency == .readWrite }.prefix(2)
        let timed = edges.indices.filter { edges[$0].dependency == .realTime }.prefix(1)
        return Set([0, 1, 2, edges.count - 1]).union(misses).union(timed).sorted()
    }

    private func name(_ dependency: DependencyGraph.Dependency) -> String {
        [.writeWrite: "ww", .writeRead: "wr", .readWrite: "rw"][dependency] ?? (isByProcess ? "process" : "real time")
    }

    private func link(_ edge: DependencyGraph.Edge, on keys: Set<Int32>) -> Counterexample.Link {
        Counterexample.Link(
            transaction: "\(words.actor(Int(edge.source))): \(words.steps(of: Int(edge.source), on: keys))",
            dependency: name(edge.dependency), reason: reason(for: edge))
    }

    /// One link for a stretch of a long cycle. It has the dependency by which the stretch is left.
    private func link(skipping edges: ArraySlice<DependencyGraph.Edge>) -> Counterexample.Link {
        let (first, last) = (edges[edges.startIndex], edges[edges.endIndex - 1])
        guard edges.count > 1 else { return link(last, on: last.step < 0 ? [] : [history.steps[Int(last.step)].key]) }
        let kinds = Set(edges.map(\.dependency)).sorted { $0.rawValue < $1.rawValue }.map { name($0) }
        return Counterexample.Link(
            transaction: "\(words.name(Int(first.source))) to \(words.name(Int(last.source))): \(edges.count) "
                + "transactions that aren't shown, linked by \(kinds.joined(separator: ", "))",
            dependency: name(last.dependency), reason: reason(for: last))
    }

    private func reason(for edge: DependencyGraph.Edge) -> String {
        let (source, target, step) = (words.name(Int(edge.source)), words.name(Int(edge.target)), Int(edge.step))
        func write(by transaction: Int32) -> String {
            let own = history.transactions[Int(transaction)].steps.filter {
                history.steps[$0].isWriting && history.steps[$0].key == history.steps[step].key
            }
            return own.last.map(words.write) ?? "write"
        }
        switch edge.dependency {
        case .writeWrite:
            let how = versions.position[step] == 0 ? ", since a read shows that one and not this" : ""
            return "\(target)'s \(words.write(step)) came after an append of \(source)\(how)"
        case .writeRead:
            return "\(target) \(words.read(step)), and so saw \(source)'s \(write(by: edge.source))"
        case .readWrite:
            return "\(source) \(words.read(step)), and so missed \(target)'s \(write(by: edge.target))"
        default:
            return "\(source) had committed before \(isByProcess ? "its process began \(target)" : "\(target) began")"
        }
    }
}
