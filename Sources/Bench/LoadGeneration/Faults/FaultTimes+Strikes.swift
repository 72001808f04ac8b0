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
    /// A cut or a pause that no other fault ends lasts for ever.
    ///
    /// - Parameter seenCrashes: those that commands may have caused.
    init(of strikes: [Strike], seenCrashes: [Crash] = []) {
        self.init(crashes: seenCrashes, firstCommand: strikes.first { $0.fault == nil }?.time)
        var inForce = FaultsInForce()
        var since: UInt64?
        var unclear: [UInt64] = []
        for strike in strikes {
            guard let fault = strike.fault else { continue }
            if let node = fault.killedNode {
                crashes.append(Crash(of: Int(node.rawValue), in: strike.time...(strike.deathTime ?? strike.time)))
            }
            if !inForce.follow(fault) { unclear.append(strike.time) }
            let start = since ?? strike.time
            since = inForce.isEmpty ? nil : start
            if inForce.isEmpty { disturbances.append(start...strike.time) }
        }
        let end = inForce.isCut || !inForce.paused.isEmpty ? .max : strikes.last?.time ?? 0
        if let since { disturbances.append(since...end) }
        if let first = unclear.first { disturbances.append(first...end) }
        disturbances.sort { $0.lowerBound < $1.lowerBound }
    }
}

private struct FaultsInForce {
    var dead: Set<NodeID> = []
    var paused: Set<NodeID> = []
    var isCut = false

    var isEmpty: Bool { dead.isEmpty && paused.isEmpty && !isCut }

    /// Returns false for a fault of which it isn't known how long it hinders the replicas.
    mutating func follow(_ fault: Fault) -> Bool {
        switch fault {
        case .kill(let node), .killAt(let node, _), .wipe(let node):
            dead.insert(node)
            paused.remove(node)
        case .restart(let node): dead.remove(node)
        case .pause(let node): paused.insert(node)
        case .resume(let node): paused.remove(node)
        case .heal: isCut = false
        case _ where fault.isCut: isCut = true
        default: return false
        }
        return true
    }
}
