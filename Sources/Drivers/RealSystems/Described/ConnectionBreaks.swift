import ProtocolKit
import Records

/// When faults may have ended the nodes' connections. A body without a length looks whole after that.
struct ConnectionBreaks: Sendable {
    /// The last threads of a killed node may take so long to end.
    private static let marginNanoseconds = UInt64.milliseconds(50)

    private var isKilling = false
    /// Whether a fault is in force under which a node may give up at any time, as when it streams from another.
    private var isLasting = false
    private var latestEnd: UInt64 = 0

    mutating func expect(_ fault: Fault) {
        switch fault {
        case .pause, .resume, .restart, .heal, .slowDisk: break
        case _ where fault.killedNode != nil: isKilling = true
        default: isLasting = true
        }
    }

    /// Is called when the fault has been applied.
    mutating func note(_ fault: Fault, at now: UInt64) {
        guard isKilling || (isLasting && fault == .heal) else { return }
        latestEnd = now + Self.marginNanoseconds
        isKilling = false
        if fault == .heal { isLasting = false }
    }

    func mayHaveMetRequest(since start: UInt64) -> Bool { isKilling || isLasting || start <= latestEnd }
}
