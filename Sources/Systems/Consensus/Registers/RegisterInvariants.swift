import ByteCoding
import ProtocolKit
import Replication

/// Tag order respects real-time order (Lynch, "Distributed Algorithms", 1996, lemma 13.16; Lynch & Shvartsman 1997,
/// theorem 4).
///
/// An operation that starts after another has ended has at least as high a tag, and a write has a higher one. With
/// unique tags, this makes the register atomic. For a regular register it holds only relative to completed writes.
struct RegisterAtomicity: Invariant {
    typealias Node = RegisterReplica

    /// The highest tag of an ended operation, by key.
    private var ended: [Bytes: RegisterTag] = [:]
    /// For each pending operation, the highest tag that had completed when it started.
    private var floors: [Begun: RegisterTag] = [:]

    private struct Begun: Hashable {
        let node: Int
        let token: RequestToken
    }

    var name: String { "register-atomicity" }

    /// Checks the operations that started or ended at the changed node.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        for queue in 0..<2 where nodes[changed].observed.begun[queue] > 0 {
            let count = nodes[changed].gathered[queue].count
            for place in max(0, count - nodes[changed].observed.begun[queue])..<count {
                let token = nodes[changed].gathered[queue][place].token
                let key = nodes[changed].gathered[queue][place].key
                floors[Begun(node: changed, token: token)] = ended[key] ?? .zero
            }
        }
        guard !nodes[changed].observed.ended.isEmpty else { return nil }
        let isAtomic = nodes[changed].options.reads != .neverWriteBack
        for operation in nodes[changed].observed.ended {
            if let wrong = end(operation, at: changed, isAtomic: isAtomic) { return wrong }
        }
        return nil
    }

    private mutating func end(_ operation: RegisterOperation, at node: Int, isAtomic: Bool) -> String? {
        guard let floor = floors.removeValue(forKey: Begun(node: node, token: operation.token)) else { return nil }
        let key = operation.key
        if operation.isRead ? operation.tag < floor : operation.tag <= floor {
            return
                "a \(operation.isRead ? "read" : "write") of \(key) at node \(node) has tag \(operation.tag), though "
                + "an operation with tag \(floor) had ended before it began"
        }
        guard isAtomic || !operation.isRead else { return nil }
        if operation.tag > ended[key] ?? .zero { ended[key.compacted()] = operation.tag }
        return nil
    }
}

/// Once a write or an atomic read completes, every quorum holds its tag or a higher one, despite crashes.
///
/// Tags only grow on a running replica, so it is enough to check when an operation completes, when a replica restarts,
/// and when a wiped replica resumes answering. A replica that is down counts with its last state; any loss shows when
/// it restarts.
struct RegisterDurability: Invariant {
    typealias Node = RegisterReplica

    private var watch = RegisterWatch()
    /// The highest tag that was answered, by the register's number.
    private var answered = GrowingArray(of: RegisterTag.zero)

    var name: String { "durable-quorum" }

    /// Checks the operations that the changed node has completed.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let incarnation = watch.replicas[changed].incarnation
        let wasRecovering = watch.replicas[changed].isRecovering
        _ = watch.look(nodes, changed: changed)
        if watch.replicas[changed].incarnation != incarnation
            || wasRecovering && !watch.replicas[changed].isRecovering
        {
            for register in 0..<answered.count {
                if let wrong = lacking(register, nodes[changed].assignment) { return wrong }
            }
        }
        guard !nodes[changed].observed.ended.isEmpty else { return nil }
        let promisesReads = nodes[changed].options.reads != .neverWriteBack
        for operation in nodes[changed].observed.ended where promisesReads || !operation.isRead {
            if let wrong = note(operation, nodes[changed].assignment) { return wrong }
        }
        return nil
    }

    private mutating func note(_ operation: RegisterOperation, _ assignment: VoteAssignment) -> String? {
        let register = watch.number(of: operation.key)
        guard operation.tag > answered[register] else { return nil }
        answered[register] = operation.tag
        return lacking(register, assignment)
    }

    private func lacking(_ register: Int, _ assignment: VoteAssignment) -> String? {
        var votes = 0
        for place in assignment.votes.indices
        where !watch.replicas[place].isRecovering && watch.replicas[place].held[register] < answered[register] {
            votes += assignment.votes[place]
        }
        guard votes >= min(assignment.read, assignment.write) else { return nil }
        return "an operation on \(watch.keys[register]) with tag \(answered[register]) is answered and replicas of "
            + "\(votes) votes, which are a quorum, don't hold it"
    }
}

/// A tag names one value, over all replicas, incarnations and time (Lynch & Shvartsman 1997, section 3).
struct RegisterTagUniqueness: Invariant {
    typealias Node = RegisterReplica

    private struct Name: Hashable {
        let key: Bytes
        let tag: RegisterTag
    }

    private var values: [Name: [UInt8]] = [:]

    var name: String { "tag-uniqueness" }

    /// Checks the changed node's writes.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard !nodes[changed].observed.written.isEmpty else { return nil }
        for position in nodes[changed].observed.written {
            let name = Name(key: nodes[changed].store.key(at: position), tag: nodes[changed].store[position].tag)
            let value = nodes[changed].store[position].value
            guard let other = values.updateValue(value, forKey: name), other != value else { continue }
            return "tag \(name.tag) of \(name.key) names \(Bytes(other)) and \(Bytes(value))"
        }
        return nil
    }
}

/// A replica's tags never decrease, and durable tags survive restarts.
///
/// The exception is a replica that lost its disk and reports that.
struct RegisterTagsGrow: Invariant {
    typealias Node = RegisterReplica

    private var watch = RegisterWatch()

    var name: String { "tags-grow" }

    /// Checks the registers that the changed node has written or recovered.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        switch watch.look(nodes, changed: changed) {
        case nil: return nil
        case .wentBack(let register, let before, let after):
            return "node \(changed) held \(watch.keys[register]) with tag \(before) and then with \(after)"
        case .lost(let register, let durable, let found):
            return "node \(changed) held \(watch.keys[register]) with tag \(durable) durably and recovered \(found)"
        }
    }
}

/// Tracks each replica's tags in memory and on disk, from the writes that its steps report.
struct RegisterWatch {
    /// One replica, over all its incarnations.
    struct Replica {
        var incarnation = UInt64(0)
        /// Whether the node lost its disk and doesn't answer yet.
        var isRecovering = false
        /// The tag it holds of each register, by the register's number.
        var held = GrowingArray(of: RegisterTag.zero)
        /// The highest tag of each register that the replica knows to be durable.
        var durable = GrowingArray(of: RegisterTag.zero)
        private var waiting = Fifo<Write>()
        private var persistedThrough = Ticket.none

        private struct Write {
            let ticket: Ticket
            let register: Int
            let tag: RegisterTag
        }

        fileprivate mutating func start(in incarnation: UInt64, isReplaced: Bool) {
            self.incarnation = incarnation
            if isReplaced { durable = GrowingArray(of: .zero) }
            held = GrowingArray(of: .zero)
            waiting.removeAll()
            persistedThrough = .none
        }

        fileprivate mutating func note(_ register: Int, _ tag: RegisterTag, after ticket: Ticket) {
            held[register] = tag
            if ticket <= persistedThrough {
                durable[register] = tag
            } else {
                waiting.append(Write(ticket: ticket, register: register, tag: tag))
            }
        }

        fileprivate mutating func persist(through ticket: Ticket) {
            guard ticket > persistedThrough else { return }
            persistedThrough = ticket
            while let write = waiting.first, write.ticket <= ticket {
                durable[write.register] = write.tag
                waiting.removeFirst()
            }
        }
    }

    /// A regression of a replica's tags.
    enum Finding {
        /// A register's tag decreased within one incarnation.
        case wentBack(register: Int, from: RegisterTag, to: RegisterTag)
        /// After a restart, a register's tag is lower than its last durable tag.
        case lost(register: Int, durable: RegisterTag, found: RegisterTag)
    }

    private(set) var replicas = GrowingArray(of: Replica())
    /// The registers' keys, by their numbers.
    private(set) var keys: [Bytes] = []
    private var numbers: [Bytes: Int] = [:]

    /// The number of a register.
    mutating func number(of key: Bytes) -> Int {
        if let number = numbers[key] { return number }
        let copy = key.compacted()
        numbers[copy] = keys.count
        keys.append(copy)
        return keys.count - 1
    }

    /// Records the changed replica's state and returns the first regression, if any.
    mutating func look(_ nodes: NodeStates<RegisterReplica>, changed: Int) -> Finding? {
        if nodes[changed].incarnation != replicas[changed].incarnation { return restart(nodes, changed) }
        replicas[changed].persist(through: nodes[changed].disk.persistedThrough)
        replicas[changed].isRecovering = nodes[changed].hardState.isRecovering
        guard !nodes[changed].observed.written.isEmpty else { return nil }
        for position in nodes[changed].observed.written {
            let register = number(of: nodes[changed].store.key(at: position))
            let tag = nodes[changed].store[position].tag
            let before = replicas[changed].held[register]
            replicas[changed].note(register, tag, after: nodes[changed].store[position].ticket)
            if tag < before { return .wentBack(register: register, from: before, to: tag) }
        }
        return nil
    }

    private mutating func restart(_ nodes: NodeStates<RegisterReplica>, _ changed: Int) -> Finding? {
        let isReplaced =
            nodes[changed].hardState.replacements.incarnation(at: changed) == nodes[changed].incarnation
        replicas[changed].start(in: nodes[changed].incarnation, isReplaced: isReplaced)
        replicas[changed].isRecovering = nodes[changed].hardState.isRecovering
        let durable = replicas[changed].durable
        for shard in nodes[changed].store.shards.indices {
            for item in nodes[changed].store.shards[shard].items {
                replicas[changed].note(number(of: item.key), item.content.tag, after: .none)
            }
        }
        for register in 0..<durable.count where replicas[changed].held[register] < durable[register] {
            return .lost(register: register, durable: durable[register], found: replicas[changed].held[register])
        }
        return nil
    }
}

extension RegisterReplica {
    /// The properties of replicated registers.
    static var invariants: [InvariantCheck<RegisterReplica>] {
        [
            InvariantCheck(RegisterTagsGrow()), InvariantCheck(RegisterTagUniqueness()),
            InvariantCheck(RegisterDurability()), InvariantCheck(RegisterAtomicity()),
        ]
    }
}
