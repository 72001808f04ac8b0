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
        _ request: DatabaseRequest, _ token: RequestToken, _ station: inout Station, _ effects: inout NodeEffects
    ) {
        let command: Command
        switch request.action {
        case .plain(let plain) where !plain.isRead: return propose(plain.payload, for: token, &station, &effects)
        case .read(let start, _):
            leadership.clock.latestRead = max(leadership.clock.latestRead, start)
            return read(for: .client(request, token), &station, &effects)
        case .plain, .range, .timestamp, .partitions: return read(for: .client(request, token), &station, &effects)
        case .split(let key): command = .reshape(position: state.partitioning.position(of: key), members: nil)
        case .move(let key, let members):
            command = .reshape(position: state.partitioning.position(of: key), members: members)
        case .prewrite(let start, let primary, let writes): command = .prewrite(start: start, primary: primary, writes)
        case .commit(let decision): command = .commit(decision)
        case .rollback(let start, let key):
            command = .resolve(LockName(start: start, key: key, primary: key), commit: nil)
        case .commitOne(let start, let writes):
            guard let commit = commitTime(after: start, &station) else { return effects.reply(.wait, to: token) }
            command = .commitOne(start: start, commit: commit, writes)
        }
        propose(command.encoded(), for: token, &station, &effects)
    }

    /// The timestamp of a commit in one phase, which no snapshot that was read here may include. Later reads wait for
    /// its entry. Nil until the leader has a timestamp from after its election.
    private mutating func commitTime(after start: UInt64, _ station: inout Station) -> UInt64? {
        guard station.options.fault != .forgetReads else { return start + 1 }
        guard !leadership.clock.coversPredecessors else { return max(start, leadership.clock.latestRead) + 1 }
        if leadership.clock.askedAt.map({ station.now >= $0 + station.options.tick }) ?? true {
            leadership.clock.askedAt = station.now
            station.errands.append(.askTime(id, term))
        }
        return nil
    }

    /// Carries out another group's errand.
    mutating func run(_ errand: Command, _ station: inout Station, _ effects: inout NodeEffects) {
        switch errand {
        case .askTime(let group, let term): read(for: .leader(group, term), &station, &effects)
        case .time(let group, let asked, let time):
            guard group == id, asked == term else { return }
            leadership.clock.latestRead = max(leadership.clock.latestRead, time)
            leadership.clock.coversPredecessors = true
        case .publish(let partition) where state.catalogue.has(partition): break
        default: propose(errand.encoded(), for: nil, &station, &effects)
        }
    }

    /// Keeps the catalogue current, sees a split or move through, and splits a partition that has grown.
    mutating func tend(_ catalogue: PartitionMap, _ station: inout Station, _ effects: inout NodeEffects) {
        guard role == .leader, isEstablished, id != .catalogue else { return }
        if !catalogue.has(state.partition) { station.errands.append(.publish(state.partition)) }
        if let heir = state.heir?.partition {
            if !catalogue.has(heir) {
                let offer = GroupMessage(group: heir.id, term: .zero, body: .hello)
                for member in heir.members { station.send(offer, to: member, &effects) }
            } else if !state.isRetired {
                propose(Command.handedOver(heir.id).encoded(), for: nil, &station, &effects)
            }
        } else if let most = station.options.splitKeys, state.contents.keyCount > most {
            split(within: catalogue, &station, &effects)
        }
        sweep(&station, &effects)
    }

    /// Splits the partition at its middle key.
    mutating func split(within catalogue: PartitionMap, _ station: inout Station, _ effects: inout NodeEffects) {
        guard catalogue.partitions.count < PartitionMap.mostPartitions, let median = state.contents.median,
            median > id.start
        else { return }
        propose(Command.reshape(position: median, members: nil).encoded(), for: nil, &station, &effects)
    }

    /// Asks about the locks, and repeats the decisions, of transactions that began before the last sweep.
    private mutating func sweep(_ station: inout Station, _ effects: inout NodeEffects) {
        let last = leadership.sweep
        guard last.time.map({ station.now >= $0 + station.options.lockTime }) ?? true else { return }
        var (next, errands) = (Sweep(time: station.now, decision: 0), [Command]())
        state.contents.locks.visit { item in
            let lock = item.value
            next.lock = max(next.lock, lock.start)
            if lock.start <= last.lock {
                errands.append(.inquire(LockName(start: lock.start, key: lock.write.key, primary: lock.primary)))
            }
            return errands.count < Self.mostSwept
        }
        if !errands.isEmpty { effects.count(own: .lockInquired, times: UInt64(errands.count)) }
        state.contents.decisions.visit { item in
            next.decision = max(next.decision, item.value.commit)
            if item.value.commit <= last.decision { errands += item.value.keys.map(item.value.resolution) }
            return errands.count < 2 * Self.mostSwept
        }
        leadership.sweep = next
        station.errands += errands
    }
}
