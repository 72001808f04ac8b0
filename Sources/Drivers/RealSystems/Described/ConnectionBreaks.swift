import ProtocolKit
import Records

/// When faults may have ended the nodes' connections. A body without a length looks whole after that.
struct ConnectionBreaks: Sendable {
    /// The last threads of a killed node may take so long to end.
    private static let marginNanoseconds = UInt64.milliseconds(50)

    private var isKilling = false
    /// A node that streams from another may give up at any time during a cut.
    private var isCut = false
    private var latestEnd: UInt64 = 0

    mutating func expect(_ fault: Fault) {
        if fault.killedNode != nil { isKilling = true }
        if fault.isCut { isCut = true }
    }

    /// Is called when the fault has been applied.
    mutating func note(_ fault: Fault, at now: UInt64) {
        guard isKilling || (isCut && fault == .heal) else { return }
        latestEnd = now + Self.marginNanoseconds
        isKilling = false
        if fault == .heal { isCut = false }
    }

    func mayHaveMetRequest(since start: UInt64) -> Bool { isKilling || isCut || start <= latestEnd }
}
