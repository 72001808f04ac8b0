import LoopbackRuntime
import RESP
import Records
import Verification

/// The servers under `--connect`, for one trial.
struct RunningServers {
    /// Where the load goes. If a single server redirects writes, that is the redirection's target.
    private(set) var addresses: [SocketAddress] = []
    private(set) var warnings: [String] = []
    /// The servers that delete keys when they are full, as they were before the load.
    private var evicting: [(socket: SocketAddress, state: ServerState)] = []
    /// The servers that don't say whether they evict, with their numbers of keys before the load.
    private var silent: [(socket: SocketAddress, address: String, keys: Int64?)] = []

    /// Checks that the servers answer and can take the load.
    init(of plan: PlannedTrial, _ environment: TrialEnvironment) throws {
        var addressOfRun: [String: String] = [:]
        for text in plan.connect {
            let probe = try ServerProbe(text, environment.passwords)
            // A server that was started for this trial holds nobody's data.
            try probe.state.check(plan, allowsEviction: environment.allowsEviction || environment.server != nil)
            if probe.state.evictionPolicy != nil { evicting.append((probe.socket, probe.state)) }
            if probe.state.hidesFacts { silent.append((probe.socket, text, Self.keyCount(of: probe.socket))) }
            if let run = probe.state.run, let other = addressOfRun.updateValue(text, forKey: run) {
                throw TrialError.sameServer(first: other, second: text)
            }
            let elsewhere = plan.connect.count == 1 ? try probe.redirection(prefix: plan.workload.keyPrefix ?? "") : nil
            if let elsewhere, elsewhere != probe.socket {
                warnings.append("\(probe.socket) sends writers to \(elsewhere), which was measured instead")
            }
            addresses.append(elsewhere ?? probe.socket)
        }
    }

    private static func keyCount(of socket: SocketAddress) -> Int64? {
        if case .integer(let count)? = try? ControlConnection(to: socket).ask(["DBSIZE"]) { count } else { nil }
    }

    /// Says which servers may have evicted keys without telling. Ask when the load's own keys have been removed.
    func possibleEvictions() -> String? {
        let sentences = silent.map { socket, address, before in
            let lost = before.flatMap { before in Self.keyCount(of: socket).map { before - $0 } } ?? 0
            return "\(address) " + (lost > 0 ? "has \(lost) keys fewer than before the load, and " : "")
                + "may have evicted keys; this user may not run INFO to find out"
        }
        return sentences.isEmpty ? nil : sentences.joined(separator: "; ")
    }

    /// Says which servers have evicted keys since the trial began; nil if none has.
    func evictions() -> String? {
        let sentences = evicting.compactMap { socket, before -> String? in
            let facts = (try? ControlConnection(to: socket).info()) ?? [:]
            guard let first = before.evictedKeys,
                let last = ServerState(address: before.address, facts: facts).evictedKeys,
                last > first
            else { return nil }
            return
                "\(before.address) was full and evicted \(last - first) keys during the trial (\(before.evictionPolicy ?? ""))"
        }
        return sentences.isEmpty ? nil : sentences.joined(separator: "; ")
    }
}

extension TrialRecord {
    /// Notes that servers have evicted keys, and names that with each violation, since it loses written values.
    mutating func note(evictions: String, areCertain: Bool) {
        warnings.append(evictions)
        for place in verdicts.indices {
            guard var example = verdicts[place].verdict.counterexample else { continue }
            example.summary += "; eviction \(areCertain ? "is the likely" : "may be the") cause: \(evictions)"
            verdicts[place].verdict = .violated(example)
        }
    }
}
