import LoadGeneration
import LoopbackRuntime
import RESP
import Records
import Verification

/// Finds out whether a Redis server has evicted keys during a trial.
struct EvictionWatch {
    private let socket: SocketAddress
    private let interruption: Interruption
    private let before: ServerState
    /// The number of keys before the load, on a server that doesn't say whether it evicts.
    private var keys: Int64?

    /// A watch from now on; nil if the server never evicts.
    init?(_ probe: ServerProbe, _ interruption: Interruption) {
        guard probe.state.evictionPolicy != nil || (probe.state.hidesRoom && probe.state.speaksForItself) else {
            return nil
        }
        (socket, before, self.interruption) = (probe.socket, probe.state, interruption)
        if before.hidesFacts { keys = keyCount }
    }

    private var patience: Patience { interruption.patience(nanoseconds: ControlConnection.usualNanoseconds) }

    private var connection: ControlConnection? { try? ControlConnection(to: socket, patience: patience) }

    private var keyCount: Int64? {
        let nanoseconds = interruption.isRequested ? Interruption.graceNanoseconds : ControlConnection.usualNanoseconds
        guard case .integer(let count)? = try? connection?.ask(["DBSIZE"], timeoutNanoseconds: nanoseconds) else {
            return nil
        }
        return count
    }

    private var finding: String? {
        guard let policy = before.evictionPolicy, !before.hidesFacts else {
            let lost = keys.flatMap { keys in keyCount.map { keys - $0 } } ?? 0
            return (lost > 0 ? "has \(lost) keys fewer than before the load, and " : "")
                + "may have evicted keys; this user may not run INFO to find out"
        }
        let now = ServerState(address: before.address, facts: (try? connection?.info(patience: patience)) ?? [:])
        guard let first = before.evictedKeys, let last = now.evictedKeys, last > first else { return nil }
        return "was full and evicted \(last - first) keys during the trial (\(policy))"
    }

    /// An eviction as a note, and as the cause of a violation, since it loses written values. Keys that the load has left
    /// hide as many lost ones on a server without `INFO`.
    var eviction: (note: String, cause: String)? {
        guard let text = finding.map({ "\(before.address) \($0)" }) else { return nil }
        return (text, "eviction \(before.hidesFacts ? "may be the" : "is the likely") cause: \(text)")
    }
}
