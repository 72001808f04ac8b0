import ProtocolKit
import Replication

extension Zab {
    /// The properties of section 3 of the paper and their supporting invariants, for any service.
    ///
    /// State machine safety covers agreement and total order.
    public static var invariants: [InvariantCheck<Self>] {
        [
            InvariantCheck(ZabIntegrity<Machine>()), InvariantCheck(StateMachineSafety(\Zab<Machine>.replica)),
            InvariantCheck(ZabPrimaryOrder<Machine>()), InvariantCheck(ZabPrimaryIntegrity<Machine>()),
            InvariantCheck(ZabOnePrimary<Machine>()), InvariantCheck(LogMatching(\Zab<Machine>.replica)),
        ]
    }
}

/// Every delivered transaction was broadcast by a primary (integrity, section 3 of the paper).
struct ZabIntegrity<Machine: StateMachine>: Invariant where Machine.Request: PrefixedRequest {
    typealias Node = Zab<Machine>

    /// The transactions broadcast at each index; usually one.
    private var transactions: [[LogRecord]] = []
    private var broadcasts = BroadcastWatch()
    private var deliveries = DeliveryWatch()

    var name: String { "integrity" }

    /// Checks the changed process's new broadcasts and deliveries.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if let range = broadcasts.newlyBroadcast(nodes, changed: changed) {
            while transactions.count <= range.upperBound { transactions.append([]) }
            for index in range {
                transactions[Int(index)].append(nodes[changed].replica.log[LogIndex(index)])
            }
        }
        guard let range = deliveries.newlyDelivered(nodes, changed: changed) else { return nil }
        for index in range {
            let record = nodes[changed].replica.log[LogIndex(index)]
            guard index < transactions.count, transactions[Int(index)].contains(record) else {
                return "process \(nodes[changed].replica.id) delivers \(Zxid(record.tag)), which matches no broadcast"
            }
        }
        return nil
    }
}

/// Transactions are delivered in primary order (section 3 of the paper).
///
/// Local primary order: the transactions of an epoch are delivered in sequence without gaps. Global primary order: an
/// earlier primary's transactions are delivered before a later primary's.
struct ZabPrimaryOrder<Machine: StateMachine>: Invariant where Machine.Request: PrefixedRequest {
    typealias Node = Zab<Machine>

    private var watch = DeliveryWatch()

    var name: String { "primary order" }

    /// Checks the changed process's new deliveries.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard let range = watch.newlyDelivered(nodes, changed: changed),
            let tag = nodes[changed].replica.log.tag(at: LogIndex(range.lowerBound - 1))
        else { return nil }
        var previous = Zxid(tag)
        for index in range {
            let zxid = Zxid(nodes[changed].replica.log[LogIndex(index)].tag)
            let expected = zxid.epoch == previous.epoch ? previous.counter + 1 : 1
            guard zxid.epoch >= previous.epoch, zxid.counter == expected else {
                return "process \(nodes[changed].replica.id) delivers \(zxid) after \(previous)"
            }
            previous = zxid
        }
        return nil
    }
}

/// Before a primary broadcasts, it has delivered every transaction of earlier primaries that anyone delivers, now or
/// later (primary integrity, section 3 of the paper).
struct ZabPrimaryIntegrity<Machine: StateMachine>: Invariant where Machine.Request: PrefixedRequest {
    typealias Node = Zab<Machine>

    private struct Primary {
        let epoch: Epoch
        /// The primary's last delivered index when it first broadcast.
        let delivered: LogIndex
    }

    private var primaries: [Primary] = []
    /// The epoch of the transaction delivered at each index, starting at 1.
    private var epochs: [Epoch] = []
    private var broadcasts = BroadcastWatch()
    private var deliveries = DeliveryWatch()

    var name: String { "primary integrity" }

    /// Checks the changed process's new broadcasts and deliveries.
    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        if let wrong = noteDeliveries(nodes, changed: changed) { return wrong }
        guard broadcasts.newlyBroadcast(nodes, changed: changed) != nil else { return nil }
        let epoch = nodes[changed].currentEpoch
        guard !primaries.contains(where: { $0.epoch == epoch }) else { return nil }
        let delivered = nodes[changed].replica.lastApplied
        primaries.append(Primary(epoch: epoch, delivered: delivered))
        for position in min(Int(delivered.rawValue), epochs.count)..<epochs.count where epochs[position] < epoch {
            return "the primary of epoch \(epoch) broadcasts, having delivered \(delivered), and transaction "
                + "\(position + 1) of epoch \(epochs[position]) was delivered before"
        }
        return nil
    }

    private mutating func noteDeliveries(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard let range = deliveries.newlyDelivered(nodes, changed: changed) else { return nil }
        for index in range where Int(index) == epochs.count + 1 {
            let epoch = Zxid(nodes[changed].replica.log[LogIndex(index)].tag).epoch
            epochs.append(epoch)
            for primary in primaries where primary.epoch > epoch && primary.delivered < LogIndex(index) {
                return
                    "process \(nodes[changed].replica.id) delivers transaction \(index) of epoch \(epoch), which the "
                    + "primary of epoch \(primary.epoch) hadn't delivered when it began to broadcast"
            }
        }
        return nil
    }
}

/// Each epoch has one leader, whose history includes every transaction ever delivered from earlier epochs.
///
/// That history is the latest in a quorum (section 4 of the paper). A slow leader may still become established after a
/// later one has delivered transactions.
struct ZabOnePrimary<Machine: StateMachine>: Invariant where Machine.Request: PrefixedRequest {
    typealias Node = Zab<Machine>

    /// One incarnation of a process.
    private struct Leader: Equatable {
        var id: NodeID
        var incarnation: UInt64
    }

    /// A leader's epoch, incarnation and phase.
    private struct Reign: Equatable {
        var epoch = Epoch.zero
        var incarnation = UInt64(0)
        var phase = ZabPhase.election
    }

    /// The leader of each epoch in the run, including processes that have since crashed.
    private var leaders: [Epoch: Leader] = [:]
    /// The last observed leadership of each process.
    private var lastLed = GrowingArray(of: Reign())
    /// The zxid delivered at each index, starting at 1.
    private var delivered: [Zxid] = []
    private var watch = DeliveryWatch()

    var name: String { "one complete primary an epoch" }

    mutating func check(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        let wrong = checkLeader(nodes, changed: changed)
        if let range = watch.newlyDelivered(nodes, changed: changed) {
            for index in range where Int(index) == delivered.count + 1 {
                delivered.append(Zxid(nodes[changed].replica.log[LogIndex(index)].tag))
            }
        }
        return wrong
    }

    private mutating func checkLeader(_ nodes: NodeStates<Node>, changed: Int) -> String? {
        guard nodes[changed].role == .leading, nodes[changed].phase != .discovery else { return nil }
        let epoch = nodes[changed].currentEpoch
        let reign = Reign(epoch: epoch, incarnation: nodes.incarnation(changed), phase: nodes[changed].phase)
        guard lastLed[changed] != reign else { return nil }
        lastLed[changed] = reign
        let leader = Leader(id: nodes[changed].replica.id, incarnation: reign.incarnation)
        if let other = leaders[epoch], other != leader {
            return "epoch \(epoch) is promised to process \(other.id) and to process \(leader.id)"
                + (other.id == leader.id ? " again, after a restart" : "")
        }
        leaders[epoch] = leader
        let first = Int(nodes[changed].replica.log.baseIndex.rawValue)
        for position in min(first, delivered.count)..<delivered.count where delivered[position].epoch < epoch {
            let index = LogIndex(UInt64(position) + 1)
            guard nodes[changed].replica.log.tag(at: index) == delivered[position].rawValue else {
                return "process \(leader.id) leads epoch \(epoch) without \(delivered[position]), which was delivered"
            }
        }
        return nil
    }
}

/// Tracks the transactions that each process has delivered since the last check.
struct DeliveryWatch {
    /// The last index checked for one incarnation of a process.
    private struct Look {
        var last = LogIndex.zero
        var incarnation = UInt64(0)
    }

    private var looks = GrowingArray(of: Look())

    /// The newly delivered indices, excluding those covered by a snapshot, or nil.
    ///
    /// A restarted process redelivers the transactions after its snapshot.
    mutating func newlyDelivered<Machine: StateMachine>(
        _ nodes: NodeStates<Zab<Machine>>, changed: Int
    ) -> ClosedRange<UInt64>? {
        let look = Look(last: nodes[changed].replica.lastApplied, incarnation: nodes.incarnation(changed))
        let before = looks[changed]
        guard look.last != before.last || look.incarnation != before.incarnation else { return nil }
        looks[changed] = look
        let known = look.incarnation == before.incarnation ? before.last : .zero
        let first = max(known, nodes[changed].replica.log.baseIndex).next
        return first <= look.last ? first.rawValue...look.last.rawValue : nil
    }
}

/// Tracks the transactions that an established leader has broadcast since the last check.
struct BroadcastWatch {
    private var epochs = GrowingArray(of: Epoch.zero)
    private var looked = GrowingArray(of: LogIndex.zero)

    /// The indices of the newly broadcast transactions, or nil.
    mutating func newlyBroadcast<Machine: StateMachine>(
        _ nodes: NodeStates<Zab<Machine>>, changed: Int
    ) -> ClosedRange<UInt64>? {
        guard nodes[changed].role == .leading, nodes[changed].phase == .broadcast else { return nil }
        let epoch = nodes[changed].currentEpoch
        if epochs[changed] != epoch {
            epochs[changed] = epoch
            looked[changed] = nodes[changed].replica.leadershipStart
        }
        let last = nodes[changed].replica.log.lastIndex
        guard last > looked[changed] else { return nil }
        defer { looked[changed] = last }
        return looked[changed].next.rawValue...last.rawValue
    }
}
