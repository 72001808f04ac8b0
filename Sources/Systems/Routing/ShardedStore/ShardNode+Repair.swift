import ByteCoding
import ProtocolKit

// A node that has lost its data has forgotten its acknowledgements, so it serves nothing in the epochs so far. The
// authority makes a new epoch in which the node counts only as a new replica of its keys. As in every move, the old
// epochs are fenced before the node copies, so the copies have every write that its former self has helped to complete.

extension ShardNode {
    mutating func startWithoutData(at time: Now, _ effects: inout Effects<Self>) {
        lossStamp = time.wall &+ incarnation
        // A late answer to the former self must not fit an operation of this one.
        coordinator.serial = UInt32(truncatingIfNeeded: lossStamp)
        askForRepair(time.monotonic, &effects)
    }

    /// Handles an input while the node has no data.
    mutating func stepWithoutData(_ input: Input<Self>, _ now: UInt64, _ effects: inout Effects<Self>) {
        switch input {
        case .request(.order, let token) where id == Self.authority:
            let reason = "the authority has lost its log, so the members can't change; the other nodes serve the keys"
            effects.reply(.refused(.rejected(reason)), to: token)
        case .request(_, let token): effects.reply(.refused(.noLeader), to: token)
        case .timer(Timer.retry):
            isRetrySet = false
            askForRepair(now, &effects)
        case .message(let message, Self.authority):
            // An admission for an earlier start may name an epoch in which that one has served.
            guard case .admit(let admitted, let layout) = message.body, admitted == lossStamp else { return }
            // The layout is the first record. A log without it would pass for that of a complete member in epoch 0.
            enter(layout, now, &effects)
            guard epoch > 0 else { return }
            hasLostData = false
            recordSettings(&effects)
        default: break
        }
    }

    /// Asks the authority for a repair until it admits the node. No other node can make epochs, so the authority itself
    /// stays without its data.
    mutating func askForRepair(_ now: UInt64, _ effects: inout Effects<Self>) {
        guard id != Self.authority else { return }
        send(.lost(stamp: lossStamp), to: Self.authority, &effects)
        setRetry(now, &effects)
    }

    /// Begins a repair once for each start of a node without data, and admits the node.
    ///
    /// The repair doesn't wait its turn, because the changes before it would wait for the node.
    mutating func repair(_ peer: NodeID, stamp: UInt64, _ now: UInt64, _ effects: inout Effects<Self>) {
        guard id == Self.authority, peer != id else { return }
        if peers[peer.place].repaired != stamp {
            guard state.accepted.count < MemberChange.limit else { return }
            peers[peer.place].repaired = stamp
            enqueue(MemberChange(node: peer, kind: .repair), &effects)
            mergeChanges(through: state.accepted.count - 1, now, &effects)
            urge(now, &effects)
        }
        let admission = Message.Body.admit(stamp: stamp, state.layout)
        send(admission, to: peer, after: layoutTicket, &effects)
    }
}
