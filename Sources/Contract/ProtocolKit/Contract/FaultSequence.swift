/// Parses the faults of a schedule in chronological order.
///
/// The sequence knows which nodes earlier faults have stopped, so `restart` needs no number: it starts the node that
/// was stopped last and is still down. Simulations and real runs read their schedules with it.
public struct FaultSequence: Sendable {
    /// The nodes that are down, most recently stopped last.
    private var down: [NodeID]

    /// A sequence before its first fault.
    ///
    /// - Parameter down: the nodes that are down already.
    public init(down: [NodeID] = []) { self.down = down }

    /// Reads the next fault.
    ///
    /// - Throws: `FaultTextError` if the text isn't a fault, or restarts a node and none is down.
    public mutating func read(_ text: String) throws(FaultTextError) -> Fault {
        let fault: Fault
        if text.split(separator: " ") == ["restart"] {
            guard let last = down.last else { throw FaultTextError(nothingToRestartFor: text) }
            fault = .restart(last)
        } else {
            fault = try Fault(parsing: text)
        }
        switch fault {
        case .restart(let node): down.removeAll { $0 == node }
        case .kill(let node), .killAt(let node, _), .lostSuffix(let node), .tornWrite(let node), .wipe(let node),
            .syncError(let node),
            .diskFull(let node):
            down.removeAll { $0 == node }
            down.append(node)
        default: break
        }
        return fault
    }
}
