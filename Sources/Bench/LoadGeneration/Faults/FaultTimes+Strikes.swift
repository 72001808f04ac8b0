import ProtocolKit
import Records

/// A fault that has struck; a user's command has no form.
struct Strike {
    let time: UInt64
    let fault: Fault?
    /// When the node that it kills was dead. A kill is announced before it is done.
    var deathTime: UInt64?
}

extension FaultTimes {
    /// A cut or a pause that no other fault ends lasts for ever. A node that stays dead disturbs until the last strike.
    ///
    /// - Parameter seenCrashes: those that clients have seen. They count from the first command on, since other faults
    ///   announce theirs.
    init(of strikes: [Strike], nodes: Int, seenCrashes: [Crash] = []) {
        let firstCommand = strikes.first { $0.fault == nil }?.time
        self.init(
            crashes: seenCrashes.filter { $0.span.upperBound >= firstCommand ?? .max }, firstCommand: firstCommand)
        var inForce = FaultsInForce(nodes: nodes)
        for (place, strike) in strikes.enumerated() {
            if let node = strike.fault?.killedNode {
                crashes.append(Crash(of: Int(node.rawValue), in: strike.time...(strike.deathTime ?? strike.time)))
            }
            if let fault = strike.fault { inForce.follow(fault) }
            let next = strikes.dropFirst(place + 1).first?.time
            if inForce.isDisturbed {
                disturbances.append(strike.time...(next ?? (inForce.hindersLiveNodes ? .max : strike.time)))
            }
            if let delay = inForce.longestDelay {
                // The last message that it has held back arrives later.
                delays.append(Delay(of: delay, in: strike.time...(next.map { $0 + delay } ?? .max)))
            }
            for node in inForce.all where inForce.isIsolated(node) {
                isolations[Int(node.rawValue), default: []].append(strike.time...(next ?? .max))
            }
        }
    }
}

private struct FaultsInForce {
    let all: [NodeID]
    private var dead: Set<NodeID> = []
    private var paused: Set<NodeID> = []
    /// The named side of the partition.
    private var side: Set<NodeID> = []
    /// The pairs with a cut in one direction, which stops their connections too.
    private var cuts: Set<Set<NodeID>> = []
    /// By sender and receiver.
    private var delays: [[NodeID]: UInt64] = [:]

    init(nodes: Int) { all = (0..<nodes).map { NodeID(UInt32($0)) } }

    var isDisturbed: Bool { !dead.isEmpty || hindersLiveNodes }
    var hindersLiveNodes: Bool { !paused.isEmpty || !side.isEmpty || !cuts.isEmpty }
    var longestDelay: UInt64? { delays.values.filter { $0 > 0 }.max() }

    func isIsolated(_ node: NodeID) -> Bool {
        let running = all.filter { !dead.contains($0) && !paused.contains($0) }
        guard running.contains(node) else { return true }
        return !running.contains {
            $0 != node && side.contains($0) == side.contains(node) && !cuts.contains([$0, node])
        }
    }

    mutating func follow(_ fault: Fault) {
        switch fault {
        case .kill(let node), .killAt(let node, _), .wipe(let node):
            dead.insert(node)
            paused.remove(node)
        case .restart(let node): dead.remove(node)
        case .pause(let node): paused.insert(node)
        case .resume(let node): paused.remove(node)
        case .partition(let nodes, _):
            side = Set(nodes)
            cuts = []
        case .oneWay(let from, let to): cuts.formUnion(from.flatMap { sender in to.map { [sender, $0] } })
        case .delay(let from, let to, let nanoseconds): delays[[from, to]] = nanoseconds
        case .heal:
            side = []
            cuts = []
            delays = [:]
        default: break
        }
    }
}
