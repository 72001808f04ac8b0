import ProtocolKit

/// A participant's side of ``ReadMessage``.
extension Shard {
    mutating func receive<Node: CommitNode>(
        _ message: ReadMessage, _ now: UInt64, _ effects: inout Effects<Node>
    ) {
        switch message {
        case .read(let assignment): begin(assignment, now)
        case .prepare(let id, let stamp): vote(on: id, stamp, &effects)
        case .release(let id):
            guard let index = numbers[id], branches[index].work.isReading else { return }
            remove(index)
            wake()
        case .values, .readOnly, .refuse: break
        }
    }

    /// Sends the values that a branch reads under its locks. It keeps the locks until its vote, unless it is the only
    /// branch.
    mutating func sendValues<Node: CommitNode>(_ index: Int, _ effects: inout Effects<Node>) {
        let branch = branches[index]
        guard branch.state == .reading else { return }
        if case .find(let transfer, _) = branch.work { return sendStanding(of: transfer, index, &effects) }
        guard case .read(let first, let count) = branch.work else { return }
        guard let values = accounts.read(first, count) else {
            refuse(index, .noSuchAccount)
            return wake()
        }
        effects.send(
            .read(.values(id: branch.id.rawValue, stamp: branch.stamp, values: values)),
            to: NodeID(UInt32(branch.id.coordinator)), after: executed)
        guard branch.participants.count == 1 else { return }
        remove(index)
        wake()
    }

    /// Confirms that the locks under which the values were read are still held, and releases them.
    private mutating func vote<Node: CommitNode>(on id: UInt64, _ stamp: UInt64, _ effects: inout Effects<Node>) {
        let coordinator = NodeID(UInt32(TransactionID(id).coordinator))
        guard let index = numbers[id], branches[index].state == .reading, branches[index].stamp == stamp else {
            return effects.send(.read(.refuse(id: id, .locksLost)), to: coordinator)
        }
        effects.send(.read(.readOnly(id: id)), to: coordinator)
        remove(index)
        wake()
    }
}
