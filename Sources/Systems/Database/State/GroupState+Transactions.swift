import ByteCoding
import Transactions

// Snapshot isolation by Percolator's commit (Peng & Dabek 2010), with presumed abort. Each step is an entry of a
// partition's log, so the decision is replicated, and the partitions finish what a client leaves undone.
extension GroupState {
    /// Reads a key in a snapshot. A locked key may yet be committed before the snapshot, so the reader has to wait.
    func read(_ key: Int64, at start: UInt64, fault: DatabaseFault?) -> DatabaseResponse {
        let position = partitioning.position(ofRow: key)
        guard serves(position) else { return elsewhere }
        if let lock = contents.locks.value(at: position), lock.start < start, fault != .ignoreLocks { return .wait }
        return (contents.rows.value(at: position) ?? Row()).value(at: start).map { .list($0) } ?? .aborted(.tooOld)
    }

    /// Applies a step of a transaction whose first key is in this partition.
    mutating func transact(_ command: Command, fault: DatabaseFault?, outbox: inout [Command]) -> DatabaseResponse {
        switch command {
        case .prewrite(let start, let primary, let writes):
            if let objection = objection(to: writes, start: start) { return objection }
            for write in writes {
                contents.locks.set(RowLock(start: start, primary: primary, write: write), at: position(write.key))
            }
        case .commitOne(let start, let commit, let writes):
            if let objection = objection(to: writes, start: start) {
                return hasCommitted(writes[0].key, start: start) ? .committed : objection
            }
            for write in writes { install(write, of: start, at: commit) }
            return .committed
        case .commit(let decision): return decide(decision, outbox: &outbox)
        case .resolve(let name, let commit):
            release(name.key, start: name.start, commit: commit)
            if commit != nil { outbox.append(.resolved(name)) }
        case .resolved(let name):
            guard var decision = contents.decisions.remove(at: position(name.primary), name.start.encoded()) else {
                break
            }
            decision.keys.removeAll { $0 == name.key }
            keep(decision)
        case .inquire(let name):
            let decision = contents.decisions.value(at: position(name.primary), name.start.encoded())
            if decision == nil {
                release(name.primary, start: name.start, commit: nil)
                // The primary's prewrite may still be on its way.
                contents.fence = max(contents.fence, name.start)
            }
            outbox.append(.resolve(name, commit: decision?.commit))
        case .reshape, .publish, .handedOver, .askTime, .time: break
        }
        return .done
    }

    private func position(_ key: Int64) -> UInt64 { partitioning.position(ofRow: key) }

    /// Recognises a repeated commit, as long as the key has its version.
    private func hasCommitted(_ key: Int64, start: UInt64) -> Bool {
        contents.rows.value(at: position(key))?.hasCommit(of: start) == true
    }

    /// The first committer wins.
    private func objection(to writes: [RowWrite], start: UInt64) -> DatabaseResponse? {
        guard writes.allSatisfy({ serves(row: $0.key) }) else { return .scattered }
        guard start > contents.fence else { return .aborted(.tooOld) }
        for write in writes {
            if contents.locks.value(at: position(write.key)) != nil { return .aborted(.lockConflict) }
            if contents.rows.value(at: position(write.key))?.lastCommit ?? 0 > start { return .aborted(.writeConflict) }
        }
        return nil
    }

    /// Commits if the primary key is still locked, and tells the partitions of the other keys.
    private mutating func decide(_ request: Decision, outbox: inout [Command]) -> DatabaseResponse {
        guard let lock = contents.locks.value(at: position(request.primary)), lock.start == request.start else {
            return hasCommitted(request.primary, start: request.start) ? .committed : .aborted(.tooOld)
        }
        guard lock.primary == request.primary else {
            return .refusal(.rejected("the transaction's primary key is \(lock.primary)"))
        }
        var decision = request
        decision.keys = request.keys.filter { !serves(row: $0) }
        for key in [request.primary] + request.keys where serves(row: key) {
            release(key, start: request.start, commit: request.commit)
        }
        keep(decision)
        outbox += decision.keys.map(decision.resolution)
        return .committed
    }

    private mutating func keep(_ decision: Decision) {
        guard !decision.keys.isEmpty else { return }
        contents.decisions.set(decision, at: position(decision.primary), decision.start.encoded())
    }

    /// Removes a transaction's lock if it is there, and commits its write unless `commit` is nil.
    private mutating func release(_ key: Int64, start: UInt64, commit: UInt64?) {
        guard let lock = contents.locks.value(at: position(key)), lock.start == start else { return }
        contents.locks.remove(at: position(key))
        if let commit { install(lock.write, of: start, at: commit) }
    }

    private mutating func install(_ write: RowWrite, of start: UInt64, at commit: UInt64) {
        var row = contents.rows.value(at: position(write.key)) ?? Row()
        row.add(write.value, of: start, at: commit)
        contents.rows.set(row, at: position(write.key))
    }
}
