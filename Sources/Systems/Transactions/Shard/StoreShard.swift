import ByteCoding
import ProtocolKit

/// The keys of some partitions, and the branches of the transactions that use them.
///
/// It buffers writes until the commit and queues the steps that wait. Its ``ConcurrencyControl`` decides what a step may
/// do and whether a branch may commit.
struct StoreShard: Sendable {
    static let mostBranches = 1 << 18

    private let control: any ConcurrencyControl
    private(set) var data: ShardData
    private(set) var branches: [UInt64: Branch] = [:]
    /// The transaction whose step each connection waits for.
    private var blocked: [ConnectionID: UInt64] = [:]
    /// The waiters of released locks, which haven't tried again yet.
    private var woken: [LockTable.Claim] = []
    /// The answers to steps, for the node to send.
    var answers: [(response: StoreResponse, token: RequestToken)] = []

    init(_ control: any ConcurrencyControl) {
        self.control = control
        data = ShardData(versions: VersionStore(keepsVersions: control.keepsVersions))
    }

    /// The branches that meet a condition, the oldest first.
    func ids(where isIncluded: (Branch) -> Bool) -> [UInt64] {
        branches.values.lazy.filter(isIncluded).map(\.id).sorted()
    }

    // MARK: Steps

    mutating func join(_ id: UInt64, age: UInt64, on connection: ConnectionID, until deadline: UInt64) -> StoreResponse
    {
        guard branches[id] == nil else { return .refused(.rejected("the transaction has joined this shard already")) }
        guard branches.count < Self.mostBranches else { return .refused(.overloaded) }
        branches[id] = Branch(id: id, age: age == 0 ? id : age, connection: connection, deadline: deadline)
        return .done
    }

    mutating func perform(_ step: Branch.Step, on key: Int64, in id: UInt64, for token: RequestToken) {
        guard var branch = branches.removeValue(forKey: id) else { return answers.append((.notOpen, token)) }
        let response: StoreResponse?
        switch branch.state {
        case .active where branch.waiting == nil: response = attempt(step, on: key, in: &branch)
        case .active: response = .refused(.rejected("another step of the transaction waits for a lock"))
        case .aborted(let cause): response = .aborted(cause)
        case .prepared, .committing: response = .refused(.rejected("the transaction is committing"))
        }
        if let response {
            answers.append((response, token))
        } else {
            if case .read = step {
                data.locks.enqueue(branch.claim(isExclusive: false), at: key)
            } else {
                data.locks.enqueue(branch.claim(isExclusive: true), at: key)
            }
            (branch.waiting, blocked[token.connection]) = ((step, key, token), id)
        }
        if case .aborted? = response { release(&branch) } else { branches[id] = branch }
    }

    /// Returns nil if the step has to wait.
    private mutating func attempt(_ step: Branch.Step, on key: Int64, in branch: inout Branch) -> StoreResponse? {
        guard branch.steps < Branch.mostSteps, !data.versions.isFull(for: key) else { return .aborted(.tooLarge) }
        let own = branch.writes.firstIndex { $0.key == key }
        var value = own.map { branch.writes[$0].value } ?? StoredValue()
        admission: while own == nil {
            switch control.admit(step, on: key, for: &branch, in: &data) {
            case .wait: return nil
            case .abort(let cause): return .aborted(cause)
            case .wound(let victims): for victim in victims { abort(victim, because: .wounded) }
            case .proceed(let timestamp):
                if case .write = step { break admission }
                let version = data.versions.version(of: key, at: timestamp)
                branch.reads.append((key, version.timestamp))
                value = version.value
                break admission
            }
        }
        branch.steps += 1
        switch step {
        case .read: return .value(value)
        case .append(let element): value = value.appending(element)
        case .write(let written): value = written
        }
        if let own { branch.writes[own].value = value } else { branch.writes.append((key, value)) }
        if case .write = step { return .done } else { return .value(value) }
    }

    /// Tries the steps again whose keys were released.
    mutating func resumeWaiters() {
        while !woken.isEmpty {
            let isOldestFirst = control.servesOldestFirst
            let claims = woken.sorted { isOldestFirst ? $0.isOlder(than: $1) : $1.isOlder(than: $0) }
            woken.removeAll(keepingCapacity: true)
            for claim in claims {
                guard let (step, key, token) = branches[claim.id]?.waiting.take() else { continue }
                blocked[token.connection] = nil
                perform(step, on: key, in: claim.id, for: token)
            }
        }
    }

    /// Answers a connection's waiting step with `WAIT`. Answers are sent in order, so it would hold up the next request's,
    /// whose transaction may have the very lock that it waits for.
    mutating func unblock(_ connection: ConnectionID) {
        guard !blocked.isEmpty, let id = blocked[connection], var branch = branches[id] else { return }
        endWait(of: &branch, with: .wait)
        branches[id] = branch
    }

    private mutating func endWait(of branch: inout Branch, with response: StoreResponse) {
        guard let (_, key, token) = branch.waiting.take() else { return }
        data.locks.dequeue(branch.id, at: key)
        blocked[token.connection] = nil
        answers.append((response, token))
    }

    // MARK: Endings

    /// Aborts an active branch on the shard's own account. The cause is kept for the client's next request.
    mutating func abort(_ id: UInt64, because cause: AbortCause, keepingUntil deadline: UInt64? = nil) {
        guard var branch = branches.removeValue(forKey: id) else { return }
        let isTold = branch.waiting != nil
        endWait(of: &branch, with: .aborted(cause))
        release(&branch)
        (branch.state, branch.deadline) = (.aborted(cause), deadline ?? branch.deadline)
        if !isTold { branches[id] = branch }
    }

    enum Vote {
        case no(AbortCause)
        /// The branch is prepared, or has ended because it needs no outcome.
        case yes(Branch)
    }

    /// Validates an active branch and locks its writes.
    ///
    /// - Parameter isReadOnly: whether the transaction writes at no shard.
    mutating func prepare(_ id: UInt64, decider: NodeID, isReadOnly: Bool, until deadline: UInt64) -> Vote {
        guard var branch = branches.removeValue(forKey: id) else { return .no(.unavailable) }
        var refusal: AbortCause? = branch.waiting != nil || (isReadOnly && !branch.writes.isEmpty) ? .unavailable : nil
        if case .aborted(let cause) = branch.state { refusal = cause }
        if let cause = refusal ?? control.validate(branch, in: data) {
            endWait(of: &branch, with: .aborted(cause))
            release(&branch)
            return .no(cause)
        }
        let guarded = control.guardsReads && !isReadOnly ? branch.reads.map(\.key) : []
        for key in branch.locked where !branch.hasWritten(key) { woken += data.locks.release(key, of: id) }
        branch.locked = branch.locked.filter(branch.hasWritten)
        guard !branch.writes.isEmpty || !guarded.isEmpty else { return .yes(branch) }
        (branch.state, branch.deadline) = (.prepared(decider: decider), deadline)
        for (key, _) in branch.writes { branch.lock(key, isExclusive: true, in: &data.locks) }
        for key in guarded { branch.lock(key, isExclusive: false, in: &data.locks) }
        branches[id] = branch
        return .yes(branch)
    }

    mutating func markCommitting(_ id: UInt64, at timestamp: UInt64) {
        branches[id]?.state = .committing(timestamp: timestamp)
    }

    mutating func setDeadline(_ deadline: UInt64, of id: UInt64) { branches[id]?.deadline = deadline }

    /// Ends a branch, and installs its writes if it has a commit timestamp.
    mutating func end(_ id: UInt64, committingAt timestamp: UInt64? = nil) {
        guard var branch = branches.removeValue(forKey: id) else { return }
        endWait(of: &branch, with: .notOpen)
        if let timestamp {
            for (key, value) in branch.writes {
                data.versions.install(.init(timestamp: timestamp, value: value), at: key)
            }
        }
        release(&branch)
    }

    private mutating func release(_ branch: inout Branch) {
        for key in branch.locked { woken += data.locks.release(key, of: branch.id) }
        (branch.locked, branch.writes) = ([], [])
    }

    mutating func collect(before timestamp: UInt64) { data.versions.collect(before: timestamp) }

    // MARK: Recovery

    /// Takes up a branch from its record.
    mutating func restore(_ record: Branch) {
        end(record.id)
        var branch = record
        branch.locked = []
        for key in record.locked { branch.lock(key, isExclusive: record.hasWritten(key), in: &data.locks) }
        branches[branch.id] = branch
        if case .committing(let timestamp) = branch.state { end(branch.id, committingAt: timestamp) }
    }

    mutating func beginWritingKeys(into writer: inout ByteWriter) { data.versions.beginWriting(into: &writer) }

    /// Writes the next keys of a checkpoint, and returns whether any are left.
    mutating func write(keys count: Int, into writer: inout ByteWriter) -> Bool {
        data.versions.write(keys: count, into: &writer)
    }

    func writeBranches(into writer: inout ByteWriter) {
        let logged = ids {
            switch $0.state {
            case .prepared, .committing: true
            case .active, .aborted: false
            }
        }
        writer.write(logged.compactMap { branches[$0] })
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        try data.versions.restore(from: &reader)
        for _ in 0..<(try reader.readCount(limit: Self.mostBranches, of: "number of branches")) {
            restore(try reader.read())
        }
    }
}
