import ProtocolKit

/// A fault that has struck; a user's command has no form.
struct Strike {
    let time: UInt64
    let fault: Fault?
}

extension FaultTimes {
    /// A kill is announced before it is done, and is done within this time.
    static let killNanoseconds: UInt64 = 250_000_000

    /// A cut or a pause that no other fault ends lasts for ever. So does a command, which may kill a node at any time.
    init(of strikes: [Strike]) {
        self.init()
        var inForce = FaultsInForce()
        var since: UInt64?
        var unclear: [UInt64] = []
        for strike in strikes {
            if case .kill? = strike.fault { crashes.append(strike.time...strike.time + Self.killNanoseconds) }
            if !inForce.follow(strike.fault) { unclear.append(strike.time) }
            let start = since ?? strike.time
            since = inForce.isEmpty ? nil : start
            if inForce.isEmpty { disturbances.append(start...strike.time) }
        }
        let isEndless = inForce.isCut || !inForce.paused.isEmpty || strikes.contains { $0.fault == nil }
        let end = isEndless ? .max : strikes.last?.time ?? 0
        if let since { disturbances.append(since...end) }
        if let first = unclear.first {
            disturbances.append(first...end)
            crashes.append(first...end)
        }
        disturbances.sort { $0.lowerBound < $1.lowerBound }
        crashes.sort { $0.lowerBound < $1.lowerBound }
    }
}

private struct FaultsInForce {
    var dead: Set<NodeID> = []
    var paused: Set<NodeID> = []
    var isCut = false

    var isEmpty: Bool { dead.isEmpty && paused.isEmpty && !isCut }

    /// Returns false for a fault of which it isn't known when it takes effect, or what it may destroy.
    mutating func follow(_ fault: Fault?) -> Bool {
        switch fault {
        case .kill(let node)?:
            dead.insert(node)
            paused.remove(node)
        case .restart(let node)?: dead.remove(node)
        case .pause(let node)?: paused.insert(node)
        case .resume(let node)?: paused.remove(node)
        case .heal?: isCut = false
        case let other? where other.isCut: isCut = true
        default: return false
        }
        return true
    }
}
