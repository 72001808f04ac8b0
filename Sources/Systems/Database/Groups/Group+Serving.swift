import ByteCoding
import KeyValue
import ProtocolKit

/// When a leader last looked for transactions that nothing is finishing.
struct Sweep: Sendable {
    var time: UInt64?
    /// The latest start among the locks at that time, and the latest commit among the decisions.
    var lock: UInt64 = 0
    var decision = UInt64.max
}

// The leader's work for clients, for other groups, and for its partition.
extension Group {
    /// The most keys that one sweep asks about.
    private static let mostSwept = 4_096

    mutating func serve(
        _ request: DatabaseRequest, _ token: RequestToken, _ host: inout GroupHost, _ effects: inout NodeEffects
    ) {
        let command: Command
        switch request.action {
        case .plain(let plain) where !plain.isRead: return propose(plain.payload, for: token, &host, &effects)
        case .read(let start, _):
            leadership.clock.latestRead = max(leadership.clock.latestRead, start)
            return read(for: .client(request, token), &host, &effects)
        case .plain, .range, .timestamp, .partitions: return read(for: .client(request, token), &host, &effects)
        case .split(let key): command = .reshape(position: state.partitioning.position(of: key), members: nil)
        case .move(let key, let members):
            command = .reshape(position: state.partitioning.position(of: key), members: members)
        case .prewrite(let start, let primary, let writes): command = .prewrite(start: start, primary: primary, writes)
        case .commit(let decision): command = .commit(decision)
        case .rollback(let start, let key):
            command = .resolve(LockName(start: start, key: key, primary: key), commit: nil)
        case .commitOne(let start, let writes):
            guard let commit = commitTime(after: start, &host) else { return effects.reply(.wait, to: token) }
            command = .commitOne(start: start, commit: commit, writes)
        }
        propose(command.encoded(), for: token, &host, &effects)
    }

    /// The timestamp of a commit in one phase, which no snapshot that was read here may include. Later reads wait for
    /// its entry. Nil until the leader has a timestamp from after its election.
    private mutating func commitTime(after start: UInt64, _ host: inout GroupHost) -> UInt64? {
        guard host.options.fault != .forgetReads else { return start + 1 }
        guard !leadership.clock.coversPredecessors else { return max(start, leadership.clock.latestRead) + 1 }
        if leadership.clock.askedAt.map({ host.now >= $0 + host.options.tick }) ?? true {
            leadership.clock.askedAt = host.now
            host.outbox.append(.askTime(id, term))
        }
        return nil
    }

    /// Carries out another group's command.
    mutating func run(_ command: Command, _ host: inout GroupHost, _ effects: inout NodeEffects) {
        switch command {
        case .askTime(let group, let term): read(for: .leader(group, term), &host, &effects)
        case .time(let group, let asked, let time):
            guard group == id, asked == term else { return }
            leadership.clock.latestRead = max(leadership.clock.latestRead, time)
            leadership.clock.coversPredecessors = true
        case .publish(let partition) where state.catalogue.has(partition): break
        default: propose(command.encoded(), for: nil, &host, &effects)
        }
    }

    /// Keeps the catalogue current, sees a split or move through, and splits a partition that has grown.
    mutating func tend(_ catalogue: PartitionMap, _ host: inout GroupHost, _ effects: inout NodeEffects) {
        guard role == .leader, isEstablished, id != .catalogue else { return }
        if !catalogue.has(state.partition) { host.outbox.append(.publish(state.partition)) }
        if let child = state.child?.partition {
            if !catalogue.has(child) {
                let offer = GroupMessage(group: child.id, term: .zero, body: .hello)
                for member in child.members { host.send(offer, to: member, &effects) }
            } else if !state.isRetired {
                propose(Command.handedOver(child.id).encoded(), for: nil, &host, &effects)
            }
        } else if let most = host.options.splitKeys, state.contents.keyCount > most {
            split(within: catalogue, &host, &effects)
        }
        sweep(&host, &effects)
    }

    /// Splits the partition at its middle key.
    mutating func split(within catalogue: PartitionMap, _ host: inout GroupHost, _ effects: inout NodeEffects) {
        guard catalogue.partitions.count < PartitionMap.mostPartitions, let median = state.contents.median,
            median > id.start
        else { return }
        propose(Command.reshape(position: median, members: nil).encoded(), for: nil, &host, &effects)
    }

    /// Asks about the locks, and repeats the decisions, of transactions that began before the last sweep.
    private mutating func sweep(_ host: inout GroupHost, _ effects: inout NodeEffects) {
        let last = leadership.sweep
        guard last.time.map({ host.now >= $0 + host.options.lockTime }) ?? true else { return }
        var (next, outbox) = (Sweep(time: host.now, decision: 0), [Command]())
        state.contents.locks.visit { item in
            let lock = item.value
            next.lock = max(next.lock, lock.start)
            if lock.start <= last.lock {
                outbox.append(.inquire(LockName(start: lock.start, key: lock.write.key, primary: lock.primary)))
            }
            return outbox.count < Self.mostSwept
        }
        if !outbox.isEmpty { effects.count(own: .lockInquired, times: UInt64(outbox.count)) }
        state.contents.decisions.visit { item in
            next.decision = max(next.decision, item.value.commit)
            if item.value.commit <= last.decision { outbox += item.value.keys.map(item.value.resolution) }
            return outbox.count < 2 * Self.mostSwept
        }
        leadership.sweep = next
        host.outbox += outbox
    }
}
