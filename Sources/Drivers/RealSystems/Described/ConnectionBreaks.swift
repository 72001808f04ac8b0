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
    private var commands = 0
    /// By node, how many breaks the commands have explained, and when the latest ended.
    private var ofCommands: [Int: (count: Int, end: UInt64)] = [:]

    mutating func expectCommand() { commands += 1 }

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

    /// Whether a fault explains that a node's answer has ended early. A user's command may stop each node once.
    mutating func explainsEnd(at node: Int, ofRequestSince start: UInt64, at now: UInt64) -> Bool {
        if mayHaveMetRequest(since: start) { return true }
        let earlier = ofCommands[node] ?? (count: 0, end: 0)
        if start < earlier.end { return true }
        guard earlier.count < commands else { return false }
        ofCommands[node] = (earlier.count + 1, now + Self.marginNanoseconds)
        return true
    }
}
