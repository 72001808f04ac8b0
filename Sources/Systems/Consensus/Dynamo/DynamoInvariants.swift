import ByteCoding
import ProtocolKit
import Replication

/// A version names one value of one key, over all nodes and restarts (section 4.4 of the Dynamo paper).
struct VersionUniqueness: Invariant {
    typealias Node = Dynamo

    /// A digest of key, version and value by the event that wrote it.
    private var named: [Dot: UInt64] = [:]

    var name: String { "version-uniqueness" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard !nodes[changed].journal.isEmpty else { return nil }
        return nodes.forEachChange(changed) { key, hash, cell in
            switch cell {
            case .register(let version, let value):
                return note(version, hash, value.map(KeyHash.hash) ?? 1, key)
            case .siblings(let set):
                for sibling in set.siblings {
                    let value = KeyHash.hash(sibling.value)
                    if let wrong = note(sibling.version, hash, value, key) { return wrong }
                }
                return nil
            }
        }
    }

    private mutating func note(_ version: Version, _ key: UInt64, _ value: UInt64, _ name: Bytes) -> String? {
        let digest = KeyHash.mix(version.mixed(into: key), value)
        if let other = named.updateValue(digest, forKey: version.dot), other != digest {
            return "version \(version) of \(name) names two values"
        }
        return nil
    }
}

/// A replica's versions never regress (sections 4.4 and 4.7 of the Dynamo paper).
///
/// Only a greater version replaces another, and an overwritten or deleted version never reappears, even after its
/// tombstone is collected.
struct ReplicaOrder: Invariant {
    typealias Node = Dynamo

    /// All versions that each node has seen in its current incarnation.
    private var known = GrowingArray(of: KnownCells())
    private var incarnations = GrowingArray(of: UInt64(0))

    var name: String { "replica-order" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard !nodes[changed].journal.stored.isEmpty else { return nil }
        if incarnations[changed] != nodes.incarnation(changed) {
            // The node may receive versions again that it lost in the crash.
            incarnations[changed] = nodes.incarnation(changed)
            known[changed].removeAll()
        }
        for index in nodes[changed].journal.stored.indices {
            let key = nodes[changed].journal.stored[index]
            let hash = KeyHash.hash(key)
            guard let cell = nodes[changed].store.cell(key, hash: hash) else { continue }
            if let before = known[changed][key, hash], let wrong = Self.regress(from: before, to: cell) {
                return "node \(nodes[changed].id) went back in \(key): \(wrong)"
            }
            known[changed].add(key, hash, cell)
        }
        return nil
    }

    private static func regress(from before: Cell, to cell: Cell) -> String? {
        switch (before, cell) {
        case (.register(let old, _), .register(let new, _)):
            return new < old ? "from \(old) to \(new)" : nil
        case (.siblings(let old), .siblings(let new)):
            let back = new.siblings.first { old.clock.covers($0.version.dot) && !old.contains($0.version.dot) }
            return back.map { "\($0.version) was overwritten and is there again" }
        default: return "from one kind of versions to another"
        }
    }
}

/// Siblings are concurrent: none of them was seen by the client that wrote another (section 4.4 of the Dynamo paper).
struct SiblingConcurrency: Invariant {
    typealias Node = Dynamo

    /// The context of each write.
    private var contexts: [Dot: VersionVector] = [:]

    var name: String { "sibling-concurrency" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard !nodes[changed].journal.isEmpty else { return nil }
        for index in nodes[changed].journal.issued.indices {
            let issue = nodes[changed].journal.issued[index]
            if let version = issue.version { contexts[version.dot] = issue.context }
        }
        return nodes.forEachChange(changed) { key, _, cell in
            guard case .siblings(let set) = cell, set.siblings.count > 1 else { return nil }
            for sibling in set.siblings {
                guard let seen = contexts[sibling.version.dot] else { continue }
                let other = set.siblings.first { $0.version != sibling.version && seen.covers($0.version.dot) }
                if let other {
                    return "\(key) has \(other.version) beside \(sibling.version), whose writer had seen it"
                }
            }
            return nil
        }
    }
}

/// With version vectors, concurrent writes never overwrite each other (sections 4.4 and 6.3 of the Dynamo paper).
///
/// A node treats a write as overwritten only if the client of another write had seen it.
///
/// Since acknowledged writes are also durable, the replicas converge on the acknowledged writes that no later write
/// replaced, plus some unacknowledged ones.
struct NoLostUpdate: Invariant {
    typealias Node = Dynamo

    private struct Writes: Sendable {
        /// Everything that the clients of all writes had seen.
        var seen = VersionVector()
        /// The writes that no later write has replaced.
        var current: [Version] = []
    }

    private var writes = KeyTable<Writes>()

    var name: String { "no-lost-update" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard !nodes[changed].journal.isEmpty, nodes[changed].options.conflicts == .versionVectors else { return nil }
        for index in nodes[changed].journal.issued.indices { note(nodes[changed].journal.issued[index]) }
        return nodes.forEachChange(changed) { key, hash, cell in
            guard case .siblings(let set) = cell, let place = writes.find(key, hash: hash) else { return nil }
            let lost = writes[place].current.first {
                set.clock.covers($0.dot) && !set.contains($0.dot)
            }
            return lost.map {
                "node \(nodes[changed].id) treats \($0) of \(key) as overwritten, but no client had seen it"
            }
        }
    }

    private mutating func note(_ issue: StepJournal.Issue) {
        let hash = KeyHash.hash(issue.key)
        let place = writes.find(issue.key, hash: hash) ?? writes.insert(issue.key, hash: hash, Writes())
        writes[place].seen.join(issue.context)
        if let version = issue.version { writes[place].current.append(version) }
        let seen = writes[place].seen
        writes[place].current.removeAll { seen.covers($0.dot) }
    }
}

/// An acknowledged write is stored on W nodes, including substitutes (sections 4.5 and 4.6 of the Dynamo paper).
///
/// After a crash, a node that acknowledged it still holds it or a newer version.
struct AcknowledgedWrites: Invariant {
    typealias Node = Dynamo

    /// The writes that each node acknowledged as a replica.
    private var promised = GrowingArray(of: KnownCells())
    /// The writes that each node acknowledged as a substitute, which it or a replica must hold.
    private var kept = GrowingArray(of: KnownCells())
    /// Deletions, which every node eventually forgets, and what they superseded.
    private var deleted = KnownCells()
    private var incarnations = GrowingArray(of: UInt64(0))
    /// The nodes that have lost their disks at some time.
    private var replaced = NodeSet()

    var name: String { "acknowledged-writes" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if incarnations[changed] != nodes.incarnation(changed) {
            incarnations[changed] = nodes.incarnation(changed)
            if let wrong = checkRestarted(nodes, changed) { return wrong }
        }
        guard !nodes[changed].journal.isEmpty else { return nil }
        deleted.addDeletions(nodes, changed)
        for index in nodes[changed].journal.acknowledged.indices {
            if let wrong = note(nodes[changed].journal.acknowledged[index], by: changed, nodes) { return wrong }
        }
        return nil
    }

    private mutating func note(
        _ write: StepJournal.Acknowledgement, by coordinator: Int, _ nodes: NodeStates<Node>
    ) -> String? {
        var holders = 0
        let partition = PreferenceRing.partition(of: write.hash)
        let replicas = nodes[coordinator].ring.replicas(of: partition)
        // A replica that is down and hasn't answered may have been handed the write by the node that stood in for it.
        let isReplicaAway = nodes.indices.contains {
            replicas.contains($0) && !write.holders.contains($0) && !nodes.isUp($0)
        }
        for node in nodes.indices {
            let hasAnswered = write.holders.contains(node)
            let holds = nodes.isUp(node) && nodes.holds(node, write.key, write.hash, write.cell)
            let mayHaveHandedOver = isReplicaAway && !replicas.contains(node)
            // A node may have replied before it lost its disk.
            if holds || hasAnswered && (!nodes.isUp(node) || replaced.contains(node) || mayHaveHandedOver) {
                holders += 1
            }
            guard hasAnswered, holds || !replaced.contains(node) else { continue }
            if replicas.contains(node) {
                promised[node].add(write.key, write.hash, write.cell)
            } else {
                kept[node].add(write.key, write.hash, write.cell)
            }
        }
        let quorum = nodes[coordinator].writeQuorum
        guard holders < quorum, !deleted.include(write.key, write.hash, write.cell) else { return nil }
        return
            "node \(nodes[coordinator].id) acknowledged a write of \(write.key) that \(holders) nodes hold, not \(quorum)"
    }

    private mutating func checkRestarted(_ nodes: NodeStates<Node>, _ node: Int) -> String? {
        if nodes[node].isReplacement {
            replaced.insert(node)
            promised[node].removeAll()
            kept[node].removeAll()
            return nil
        }
        for item in promised[node].table.items
        where !nodes.holds(node, item.key, item.hash, item.content)
            && !deleted.include(item.key, item.hash, item.content)
        {
            return "node \(nodes[node].id) has lost an acknowledged write of \(item.key)"
        }
        for item in kept[node].table.items where !nodes.holds(node, item.key, item.hash, item.content) {
            let replicas = nodes[node].ring.replicas(of: PreferenceRing.partition(of: item.hash))
            let mayBeHeld = nodes.indices.contains {
                replicas.contains($0)
                    && (!nodes.isUp($0) || nodes.holds($0, item.key, item.hash, item.content))
            }
            guard mayBeHeld || deleted.include(item.key, item.hash, item.content) else {
                return "node \(nodes[node].id) has lost an acknowledged write of \(item.key) that it kept for a replica"
            }
        }
        return nil
    }
}

/// A hint is kept until its target replica has the write (section 4.6 of the Dynamo paper).
struct HintDelivery: Invariant {
    typealias Node = Dynamo

    private struct Kept: Sendable {
        var targets: NodeSet
        /// The versions to deliver.
        var cell: Cell
    }

    /// The hints of each node in its present incarnation.
    private var kept = GrowingArray(of: KeyTable<Kept>())
    /// Writes considered delivered to nodes that are down, to be checked when they restart.
    private var delivered = GrowingArray(of: KnownCells())
    private var deleted = KnownCells()
    private var incarnations = GrowingArray(of: UInt64(0))

    var name: String { "hint-delivery" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if incarnations[changed] != nodes.incarnation(changed) {
            incarnations[changed] = nodes.incarnation(changed)
            if let wrong = restarted(nodes, changed) { return wrong }
        }
        guard !nodes[changed].journal.isEmpty else { return nil }
        deleted.addDeletions(nodes, changed)
        for index in nodes[changed].journal.hinted.indices {
            if let wrong = look(nodes, changed, nodes[changed].journal.hinted[index]) { return wrong }
        }
        return nil
    }

    private mutating func restarted(_ nodes: NodeStates<Node>, _ node: Int) -> String? {
        kept[node] = KeyTable()
        for index in nodes[node].hints.items.indices { note(nodes, node, nodes[node].hints.items[index].key) }
        defer { delivered[node].removeAll() }
        guard !nodes[node].isReplacement else { return nil }
        for item in delivered[node].table.items
        where !nodes.holds(node, item.key, item.hash, item.content)
            && !deleted.include(item.key, item.hash, item.content)
        {
            return "node \(nodes[node].id) hasn't got the write of \(item.key) that was kept for it"
        }
        return nil
    }

    private mutating func look(_ nodes: NodeStates<Node>, _ node: Int, _ key: Bytes) -> String? {
        let hash = KeyHash.hash(key)
        defer { note(nodes, node, key) }
        guard let place = kept[node].find(key, hash: hash) else { return nil }
        let before = kept[node][place]
        var ended = before.targets
        if let now = nodes[node].hints.find(key, hash: hash) { ended.subtract(nodes[node].hints[now].targets) }
        for target in nodes.indices where ended.contains(target) {
            guard nodes.isUp(target) else {
                delivered[target].add(key, hash, before.cell)
                continue
            }
            if nodes[target].isReplacement || nodes.holds(target, key, hash, before.cell)
                || deleted.include(key, hash, before.cell)
            {
                continue
            }
            return "node \(nodes[node].id) gave up its hint of \(key) before node \(nodes[target].id) had it"
        }
        return nil
    }

    /// Records the current state of a node's hint.
    private mutating func note(_ nodes: NodeStates<Node>, _ node: Int, _ key: Bytes) {
        let hash = KeyHash.hash(key)
        let before = kept[node].find(key, hash: hash)
        guard let place = nodes[node].hints.find(key, hash: hash),
            var cell = nodes[node].hints[place].cell ?? nodes[node].store.cell(key, hash: hash)
        else {
            if let before { kept[node].remove(at: before) }
            return
        }
        let targets = nodes[node].hints[place].targets
        if let before, nodes[node].hints[place].cell == nil {
            // A replica owes the versions that it held when the last target was added, not later ones.
            if targets.isSubset(of: kept[node][before].targets) { cell = kept[node][before].cell }
        }
        let now = Kept(targets: targets, cell: cell)
        if let before {
            kept[node][before] = now
        } else {
            kept[node].insert(key, hash: hash, now)
        }
    }
}

/// The changes made by one step, recorded for the invariants and cleared when the next step begins.
struct StepJournal: Sendable {
    /// A write that a coordinator has made.
    struct Issue: Sendable {
        let key: Bytes
        /// The new version; nil for a deletion under version vectors, which leaves none.
        let version: Version?
        /// The versions that the client had seen.
        let context: VersionVector
    }

    /// A write that a coordinator has acknowledged.
    struct Acknowledgement: Sendable {
        let key: Bytes
        let hash: UInt64
        let cell: Cell
        /// The nodes that had stored it.
        let holders: NodeSet
    }

    /// Keys whose cell in the store has changed.
    var stored: ContiguousArray<Bytes> = []
    /// Keys for which a hint has come, changed or gone.
    var hinted: ContiguousArray<Bytes> = []
    var issued: ContiguousArray<Issue> = []
    var acknowledged: ContiguousArray<Acknowledgement> = []

    var isEmpty: Bool { stored.isEmpty && hinted.isEmpty && issued.isEmpty && acknowledged.isEmpty }

    mutating func removeAll() {
        stored.removeAll(keepingCapacity: true)
        hinted.removeAll(keepingCapacity: true)
        issued.removeAll(keepingCapacity: true)
        acknowledged.removeAll(keepingCapacity: true)
    }
}

extension NodeStates where Node == Dynamo {
    /// Whether a running node's store or hints include all versions of a cell.
    func holds(_ position: Int, _ key: Bytes, _ hash: UInt64, _ cell: Cell) -> Bool {
        if let mine = self[position].store.cell(key, hash: hash), mine.includes(cell) { return true }
        guard let place = self[position].hints.find(key, hash: hash) else { return false }
        return self[position].hints[place].cell?.includes(cell) ?? false
    }

    /// The cells that the last step of a node changed, in its store or among its hints.
    func forEachChange(_ position: Int, _ body: (_ key: Bytes, _ hash: UInt64, _ cell: Cell) -> String?) -> String? {
        for index in self[position].journal.stored.indices {
            let key = self[position].journal.stored[index]
            let hash = KeyHash.hash(key)
            if let cell = self[position].store.cell(key, hash: hash), let wrong = body(key, hash, cell) { return wrong }
        }
        for index in self[position].journal.hinted.indices {
            let key = self[position].journal.hinted[index]
            let hash = KeyHash.hash(key)
            guard let place = self[position].hints.find(key, hash: hash),
                let cell = self[position].hints[place].cell
            else { continue }
            if let wrong = body(key, hash, cell) { return wrong }
        }
        return nil
    }
}

/// The merge of all cells seen for each key.
struct KnownCells: Sendable {
    private(set) var table = KeyTable<Cell>()

    mutating func add(_ key: Bytes, _ hash: UInt64, _ cell: Cell) {
        if let place = table.find(key, hash: hash) {
            _ = table[place].merge(cell)
        } else {
            table.insert(key, hash: hash, cell)
        }
    }

    subscript(key: Bytes, hash: UInt64) -> Cell? {
        table.find(key, hash: hash).map { table[$0] }
    }

    /// Whether the key's merged cell includes all versions of `cell`.
    func include(_ key: Bytes, _ hash: UInt64, _ cell: Cell) -> Bool {
        self[key, hash]?.includes(cell) ?? false
    }

    mutating func removeAll() { table = KeyTable() }

    /// Adds the deletions of a node's last step, which every node eventually forgets.
    mutating func addDeletions(_ nodes: NodeStates<Dynamo>, _ changed: Int) {
        _ = nodes.forEachChange(changed) { key, hash, cell in
            if cell.isTombstone { add(key, hash, cell) }
            return nil
        }
    }
}
