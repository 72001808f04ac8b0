/// Infers the dependencies that hold in every order of versions that a history allows.
///
/// A list shows the order of its appends, and appends that no read has shown come after all others (Kingsbury & Alvaro,
/// "Elle", VLDB 2020). Of a register it is only known that its first version precedes all others, and that a write
/// follows the version that its transaction has read.
struct Dependencies {
    /// Up to this many later writers get an edge from each reader; more share a junction.
    private static let mostDirect = 4

    private let versions: Versions
    private var history: TransactionHistory { _read { yield versions.history } }
    private var edges: [DependencyGraph.Edge] = []
    private var nodes: Int
    /// The dependencies by reads and writes, without those of real time.
    private(set) var count = 0
    /// Those of them that a read shows.
    private(set) var countByReads = 0
    /// Those of them in which a read has found another transaction's write.
    private(set) var observedWrites = 0
    /// The levels for which the order of some writes is open, so that a graph without cycles proves nothing.
    private(set) var openLevels: Set<IsolationLevel> = []

    /// - Parameter order: the order of transactions to add. Its edges are of the kind `realTime`.
    /// - Parameter bridgesLists: whether ww also leads over elements that no committed transaction has appended.
    init(_ versions: Versions, order: NamedLevel.Order? = .realTime, bridgesLists: Bool = false) {
        self.versions = versions
        nodes = versions.history.transactions.count
        edges.reserveCapacity(2 * history.steps.count + 3 * nodes)
        var unplaced = [[Int]](repeating: [], count: history.keys.count)
        for step in history.steps.indices where versions.isUnplaced(step) {
            unplaced[Int(history.steps[step].key)].append(step)
        }
        for (key, writes) in unplaced.enumerated() {
            if let first = writes.first, history.steps[first].kind == .write {
                addRegister(key, writes: writes)
            } else {
                addList(key, unplaced: versions.isListWhole[key] ? writes : [])
                if bridgesLists { addBridges(key, unplaced: versions.isListWhole[key] ? writes : []) }
            }
        }
        if order == .realTime { addRealTime() } else if order == .process { addProcessOrder() }
    }

    var graph: DependencyGraph {
        DependencyGraph(transactions: history.transactions.count, nodes: nodes, edges: edges)
    }

    private mutating func add(_ dependency: DependencyGraph.Dependency, _ source: Int32, _ target: Int32, _ step: Int) {
        guard source != target else { return }
        edges.append(.init(source: source, target: target, step: Int32(step), dependency: dependency))
        if dependency == .realTime || dependency == .onward { return }
        count += 1
        if dependency != .writeWrite { countByReads += 1 }
        if dependency == .writeRead { observedWrites += 1 }
    }

    private mutating func addJunction() -> Int32 {
        nodes += 1
        return Int32(nodes - 1)
    }

    private mutating func addList(_ key: Int, unplaced: [Int]) {
        var version: Int? = versions.initialVersion(of: key)
        for place in 0..<history.lists[key].count {
            let next = versions.append(at: place + 1, of: key)
            if let version, let next { addVersion(version, before: CollectionOfOne(next), overwrites: true) }
            version = next
        }
        if let version { addVersion(version, before: unplaced, overwrites: true) }
        // A serial order may place these appends freely, but snapshots must also keep them from overlapping.
        if unplaced.count > 1 { openLevels.insert(.snapshotIsolation) }
    }

    private mutating func addBridges(_ key: Int, unplaced: [Int]) {
        var (writer, isAfterHole) = (Int32?.none, false)
        for place in 0..<history.lists[key].count {
            let step = versions.append(at: place + 1, of: key)
            if let step, let writer, isAfterHole { add(.writeWrite, writer, versions.owner[step], step) }
            isAfterHole = step.map { history.transactions[Int(versions.owner[$0])].outcome != .committed } ?? true
            if let step, !isAfterHole { writer = versions.owner[step] }
        }
        guard let writer, isAfterHole else { return }
        for step in unplaced { add(.writeWrite, writer, versions.owner[step], step) }
    }

    private mutating func addRegister(_ key: Int, writes: [Int]) {
        addVersion(versions.initialVersion(of: key), before: writes, overwrites: false)
        var (updates, followers) = ([Int](), Set<Int32>())
        for write in writes {
            updates.removeAll(keepingCapacity: true)
            versions.forEachRead(of: write) { read in
                // The reads of one transaction are neighbours in the chain.
                let isNew = updates.last.map { versions.owner[$0] != versions.owner[read] } ?? true
                if versions.isFollowedByWrite[read], isNew { updates.append(read) }
            }
            if let update = updates.first { followers.insert(versions.owner[update]) }
            addVersion(write, before: updates, overwrites: false)
        }
        // The order is known only if the updates link all writes into one chain.
        if writes.count - followers.count > 1 {
            openLevels.formUnion([.snapshotIsolation, .serializable, .strictSerializable])
        }
    }

    /// Adds the dependencies around one version.
    ///
    /// - Parameter later: a step of each transaction that writes a later version.
    /// - Parameter overwrites: whether to add ww, which a wr doesn't imply already.
    private mutating func addVersion(_ version: Int, before later: some Collection<Int>, overwrites: Bool) {
        let versions = versions
        let writer = version < history.steps.count ? versions.owner[version] : nil
        if overwrites, let writer {
            for step in later { add(.writeWrite, writer, versions.owner[step], step) }
        }
        var junction: Int32?
        var updaters: [Int32] = []
        versions.forEachRead(of: version) { read in
            let reader = versions.owner[read]
            if let writer { add(.writeRead, writer, reader, read) }
            if later.count > Self.mostDirect {
                // A junction would lead a reader that also writes back to itself. Two of those are a lost update, which
                // all levels that heed rw forbid, so further ones need no edges.
                guard versions.isFollowedByWrite[read] else {
                    if junction == nil { junction = addJunction() }
                    if let junction { add(.readWrite, reader, junction, read) }
                    return
                }
                guard updaters.count < 2, !updaters.contains(reader) else { return }
                updaters.append(reader)
            }
            for step in later { add(.readWrite, reader, versions.owner[step], read) }
        }
        guard let junction else { return }
        for step in later { add(.onward, junction, versions.owner[step], step) }
    }

    /// Leads each answered commit to the later transactions of its process. One without an answer may commit at any time.
    private mutating func addProcessOrder() {
        var latest: [Int64: Int32] = [:]
        for (number, transaction) in history.transactions.enumerated() where versions.hasCommitted[number] {
            if let before = latest[transaction.process] {
                add(.realTime, before, Int32(number), Int(DependencyGraph.noStep))
            }
            if transaction.outcome == .committed { latest[transaction.process] = Int32(number) }
        }
    }

    /// Leads each answered commit through the chain of later answers to all transactions that began afterwards.
    private mutating func addRealTime() {
        let transactions = history.transactions
        let ends = transactions.indices.filter { transactions[$0].outcome == .committed }
            .map { (time: transactions[$0].returned, number: Int32($0)) }.sorted { $0.time < $1.time }
        let (first, noStep) = (Int32(nodes), Int(DependencyGraph.noStep))
        for end in ends {
            let instant = addJunction()
            add(.realTime, end.number, instant, noStep)
            if instant > first { add(.onward, instant - 1, instant, noStep) }
        }
        for (number, transaction) in transactions.enumerated() where versions.hasCommitted[number] {
            var (low, high) = (0, ends.count)
            while low < high {
                let middle = (low + high) / 2
                if ends[middle].time < transaction.invoked { low = middle + 1 } else { high = middle }
            }
            if low > 0 { add(.onward, first + Int32(low - 1), Int32(number), noStep) }
        }
    }
}
