import ProtocolKit

/// Follows whether faults have cut or slowed any link.
struct CutLinks {
    /// The time until which a link is cut, delayed or clogged.
    private var until: UInt64 = 0

    /// Says why a `heal` would have no effect; nil if it has one, or is another fault.
    func obstacle(to fault: Fault, at now: UInt64) -> String? {
        fault == .heal && now >= until ? "no link was cut or delayed" : nil
    }

    mutating func note(_ fault: Fault, at now: UInt64) {
        switch fault {
        case .partition, .oneWay, .delay(_, _, 1...): until = .max
        case .clog(_, _, let nanoseconds): until = max(until, now + nanoseconds)
        case .heal: until = 0
        default: break
        }
    }
}
